//! `ganglion chat`: talks to a chat subnet through a node's gateway.

use std::io::{BufRead as _, IsTerminal as _, Read as _};
use std::path::PathBuf;
use std::time::Instant;

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::{files, text};
use ganglion_openai::{Finish, Output, Request, Route, Server, ServerError};
use ganglion_worker::printable;
use serde_json::{Value, json};

use crate::cli::common::api::ApiArgs;
use crate::cli::{Global, output};

/// The largest input and output that a subnet can have.
const TEXT_BYTES: usize = 16 << 20;

/// Chat with a subnet's model
#[derive(Debug, Args)]
#[command(after_help = "\
Without a prompt it reads one message per line and keeps the conversation; /new starts another,
and Ctrl-D ends it. The miner that answers sees your messages. With --json, each answer of a
conversation is one line of JSON.

Examples:
  ganglion chat
  ganglion chat --api 127.0.0.1:7880 'Why is the sky blue?'")]
pub(crate) struct ChatArgs {
    /// Ask this, print the answer and exit
    prompt: Option<String>,
    /// The model or track to ask [default: the subnet's first]
    #[arg(long, value_name = "NAME")]
    model: Option<String>,
    /// Instructions for the model
    #[arg(long, value_name = "TEXT")]
    system: Option<String>,
    /// 0 for the likeliest answer, up to 2 [default: 1]
    #[arg(long, value_name = "NUMBER")]
    temperature: Option<f64>,
    /// Longest answer, in tokens
    #[arg(long, value_name = "COUNT")]
    max_tokens: Option<u32>,
    /// File with the gateway's API key [default: `OPENAI_API_KEY`, if it is a Ganglion key]
    #[arg(long, value_name = "FILE")]
    api_key_file: Option<PathBuf>,
    #[command(flatten)]
    api: ApiArgs,
}

struct Chat<'a> {
    args: &'a ChatArgs,
    server: Server,
    model: String,
    messages: Vec<Value>,
    json: bool,
}

fn failed(server: &Server, error: &ServerError) -> Failure {
    let server_message = error.said.as_ref().map(|(_, message)| printable(message.as_bytes(), 400));
    let failure = Failure::check(
        Code::CHAT_FAILED,
        format!("{}: {}", server.url(), server_message.unwrap_or_else(|| error.to_string())),
    );
    match error.kind {
        _ if error.said.as_ref().is_some_and(|(code, _)| code == "gateway_not_authorised") => {
            failure.with_hint(Code::GATEWAY_NOT_AUTHORISED.hint())
        }
        ganglion_openai::ServerErrorKind::Unreachable => {
            failure.with_hint("Start the node, or name another with --api or --node.")
        }
        ganglion_openai::ServerErrorKind::Unauthorized => {
            failure.with_hint("Give the gateway's API key with --api-key-file.")
        }
        ganglion_openai::ServerErrorKind::ContextLength => {
            failure.with_hint("Shorten the message, or start a new conversation with /new.")
        }
        ganglion_openai::ServerErrorKind::Busy => failure.with_hint("Try again in a moment."),
        _ => failure,
    }
}

/// Strips terminal control characters from a miner's text. They are dropped because escaping them
/// would clutter the prose.
fn strip_controls(content: &str) -> String {
    content.replace(|c| text::is_unsafe(c) && !matches!(c, '\n' | '\t'), "")
}

pub(crate) fn run(global: &Global, args: &ChatArgs) -> Result<(), Failure> {
    // A key of another provider must not be sent to a gateway.
    let inherited = std::env::var("OPENAI_API_KEY").ok().map(|key| text::trim(&key).to_owned());
    let inherited = inherited.filter(|key| key.starts_with("gk-"));
    let key = args.api_key_file.as_deref().map(files::read_secret).transpose()?.or(inherited);
    if let Some(file) = &args.api_key_file
        && key.as_deref() == Some("")
    {
        return Err(Failure::input(Code::USAGE, format!("{} is empty", file.display()))
            .with_hint("Put the gateway's API key on its first line."));
    }

    let server = Server::new(&args.api.url(global)?, key.as_deref())
        .map_err(|rule| Failure::input(Code::USAGE, rule))?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(anyhow::Error::new)?;
    let models: Value = runtime
        .block_on(server.json(&server.at_base("/models"), None))
        .map_err(|error| failed(&server, &error))?;
    let none = || Failure::check(Code::CHAT_FAILED, "this subnet has no chat model");
    let model =
        args.model.as_deref().or(models["data"][0]["id"].as_str()).ok_or_else(none)?.to_owned();

    let mut chat = Chat { args, server, model, messages: Vec::new(), json: global.json };
    if let Some(prompt) = &args.prompt {
        return runtime.block_on(chat.ask(prompt));
    }

    let is_terminal = std::io::stdin().is_terminal();
    if is_terminal {
        output::note(&format!(
            "Chatting with {}. /new starts over, Ctrl-D ends.",
            printable(chat.model.as_bytes(), 100)
        ));
    }
    let shows_prompt = is_terminal && !global.json;
    loop {
        if shows_prompt {
            output::print("> ")?;
        }
        let mut line = String::new();
        let read = std::io::stdin().lock().take(TEXT_BYTES as u64).read_line(&mut line);
        let read = read.map_err(|error| {
            Failure::input(Code::USAGE, format!("cannot read standard input: {error}"))
        })?;
        match (read, text::trim(&line)) {
            (0, _) => return output::print(if shows_prompt { "\n" } else { "" }),
            (_, "") => {}
            (_, "/new") => chat.messages.clear(),
            (_, message) => match runtime.block_on(chat.ask(message)) {
                Err(failure) if is_terminal && global.json => {
                    output::note(failure.json().trim_end())
                }
                Err(failure) if is_terminal => output::note(failure.render().trim_end()),
                result => result?,
            },
        }
    }
}

impl Chat<'_> {
    /// Prints the answer as it arrives. Only a complete exchange becomes part of the conversation.
    async fn ask(&mut self, message: &str) -> Result<(), Failure> {
        let user_message = json!({"role": "user", "content": message});
        let system = self.args.system.iter().map(|text| json!({"role": "system", "content": text}));
        let messages: Vec<_> =
            system.chain(self.messages.iter().cloned()).chain([user_message.clone()]).collect();
        let body = json!({"model": self.model, "messages": messages, "temperature": self.args.temperature, "max_tokens": self.args.max_tokens});
        let request = Request::parse(Route::Chat, body.to_string().as_bytes());
        let request = request.map_err(|invalid| Failure::input(Code::USAGE, invalid.message))?;
        let answer = if self.json {
            let response =
                self.server.json(&self.server.at_base("/chat/completions"), Some(&body)).await;
            let response: Value = response.map_err(|error| failed(&self.server, &error))?;
            match self.args.prompt {
                Some(_) => output::print_json(&response)?,
                None => output::print_json_line(&response)?,
            }
            response["choices"][0]["message"]["content"].as_str().unwrap_or_default().to_owned()
        } else {
            self.stream(&request).await?
        };
        self.messages.extend([user_message, json!({"role": "assistant", "content": answer})]);
        Ok(())
    }

    async fn stream(&self, request: &Request) -> Result<String, Failure> {
        let began = Instant::now();
        let mut answer = Output::new(request, TEXT_BYTES);
        let mut response = self
            .server
            .ask(request, &self.model)
            .await
            .map_err(|error| failed(&self.server, &error))?;

        let result = loop {
            let mut deltas = Vec::new();
            let result = response.next(&mut answer, &mut deltas).await;
            for delta in &deltas {
                output::print(&strip_controls(&delta.content))?;
            }
            if result.is_err() || deltas.is_empty() {
                break result;
            }
        };
        // End the line first, so that an error does not continue the partial answer.
        output::print("\n")?;
        result.map_err(|error| failed(&self.server, &error))?;

        let choice = answer.choices().first().cloned().unwrap_or_default();
        if std::io::stderr().is_terminal() {
            let is_cut = choice.finish == Some(Finish::Length);
            let cut = if is_cut { ", cut off at the token limit" } else { "" };
            output::note(&format!(
                "({} tokens in {:.1} s{cut})",
                answer.usage.completion_tokens,
                began.elapsed().as_secs_f64()
            ));
        }
        Ok(choice.content)
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_miner_cannot_control_the_terminal() {
        assert_eq!(super::strip_controls("a\u{1b}[2J\r\u{9b}\u{202e}é\n\tb"), "a[2Jé\n\tb");
    }
}
