//! Validates `tools` and `tool_choice`. Model servers have no hosted tools, so only functions are
//! forwarded.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::generation::{Declaration, Generation};
use super::ignored::items;
use super::schema::Schema;
use super::{Body, Invalid, Request, require};

const TOOLS_MAX: usize = 128;
pub(super) const FUNCTION: &str = "function";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Tool {
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) function: Option<Declaration>,
}

impl Tool {
    pub(super) fn name(&self) -> &str {
        self.function.as_ref().map_or("", |function| &function.name)
    }
}

/// Returns the function name in a tool choice, in either the chat or the Responses API format.
fn named(choice: &Value) -> Option<&str> {
    choice[FUNCTION]["name"].as_str().or(choice["name"].as_str())
}

impl Request {
    /// Returns the names of the tools that take no arguments.
    #[must_use]
    pub fn tools_without_parameters(&self) -> Vec<String> {
        let Body::Generation(generation) = &self.body else { return Vec::new() };
        let functions = generation.tools.iter().flatten().filter_map(|tool| tool.function.as_ref());
        let bare =
            functions.filter(|it| !it.parameters.as_ref().is_some_and(Schema::has_properties));
        bare.map(|function| function.name.clone()).collect()
    }
}

impl Generation {
    pub(super) fn check_tools(&mut self) -> Result<(), Invalid> {
        let mut tools = self.tools.take().unwrap_or_default();
        for tool in tools.extract_if(.., |tool| tool.kind != FUNCTION && tool.function.is_none()) {
            self.ignored.add("tools", &tool.kind);
        }
        let is_function = |tool: &Tool| tool.kind == FUNCTION && !tool.name().is_empty();
        let is_valid = tools.len() <= TOOLS_MAX && tools.iter().all(is_function);
        require(is_valid, "tools", "must be at most 128 functions, each with a name")?;
        let mut choice = self.tool_choice.take();
        if let Some(limit) = choice.take_if(|choice| choice["type"] == "allowed_tools") {
            let limit = limit.get("allowed_tools").unwrap_or(&limit);
            let allowed = || items(&limit["tools"]).filter_map(named);
            tools.retain(|tool| allowed().any(|name| name == tool.name()));
            choice = Some(limit["mode"].as_str().unwrap_or("auto").into());
        }
        self.tool_choice = choice.map(|choice| checked(choice, &tools)).transpose()?.flatten();
        self.tools = (!tools.is_empty()).then_some(tools);
        Ok(())
    }
}

fn checked(choice: Value, tools: &[Tool]) -> Result<Option<Value>, Invalid> {
    match (choice.as_str(), named(&choice)) {
        (Some("none" | "auto"), _) if tools.is_empty() => Ok(None),
        (Some("none" | "auto" | "required"), _) if !tools.is_empty() => Ok(Some(choice)),
        (_, Some(name)) if tools.iter().any(|tool| tool.name() == name) => {
            Ok(Some(json!({"type": FUNCTION, FUNCTION: {"name": name}})))
        }
        _ => Err(Invalid::at(
            "tool_choice",
            "must be none, auto, required or one of the functions in `tools`; tools of other \
             types are left out",
        )),
    }
}
