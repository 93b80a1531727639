use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{SocketAddr, TcpListener};

use super::*;

/// Starts a server that answers with its `name` and the request's head, and refuses tunnels.
fn echo(name: &'static str) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head = lines.take_while(|line| !line.is_empty()).collect::<Vec<_>>().join("\n");
            let status = if head.starts_with("CONNECT") { 403 } else { 200 };
            let _ = write!(stream, "HTTP/1.1 {status} x\r\nconnection: close\r\n\r\n{name} {head}");
        }
    });
    address
}

/// Requests `url` with the `variables`, in which `ONE` and `TWO` stand for proxies. Returns the
/// response or the error.
async fn ask(url: &str, variables: &[(&str, &str)]) -> String {
    let [server, one, two] = ["server", "one", "two"].map(echo);
    let environment = |name: &str| {
        let (_, value) = variables.iter().find(|(known, _)| *known == name)?;
        Some(value.replace("ONE", &one.to_string()).replace("TWO", &two.to_string()))
    };
    let client = proxied(&["http", "https"], environment)
        .unwrap()
        .resolve("mirror.corp.test", server)
        .build()
        .unwrap();
    match client.get(url.replace("PORT", &server.port().to_string())).send().await {
        Ok(response) => response.text().await.unwrap(),
        Err(error) => describe(&error),
    }
}

#[tokio::test]
async fn the_variables_choose_the_proxy_as_for_curl() {
    for (variables, expected) in [
        (&[][..], "server GET /"),
        (&[("http_proxy", "http://ONE")], "one GET http://mirror"),
        (&[("HTTP_PROXY", "ONE")], "one"),
        (&[("https_proxy", "ONE")], "server"),
        (&[("ALL_PROXY", "ONE")], "one"),
        (&[("all_proxy", "ONE"), ("http_proxy", "TWO")], "two"),
        (&[("all_proxy", "socks://ONE/"), ("http_proxy", "TWO"), ("https_proxy", "TWO")], "two"),
        (&[("HTTP_PROXY", "ONE"), ("http_proxy", "TWO")], "two"),
        (&[("HTTP_PROXY", "ONE"), ("http_proxy", "")], "one"),
        (&[("http_proxy", "ONE"), ("NO_PROXY", ""), ("no_proxy", "*")], "server"),
    ] {
        let answer = ask("http://mirror.corp.test:PORT/", variables).await;
        assert!(answer.starts_with(expected), "{variables:?}: {answer}");
    }
}

#[tokio::test]
async fn no_proxy_covers_subdomains_and_networks() {
    for (host, exempt, expected) in [
        ("mirror.corp.test", "corp.test", "server"),
        ("mirror.corp.test", "a.test, .CORP.test", "server"),
        ("mirror.corp.test", "orp.test", "one"),
        ("127.0.0.1", "127.0.0.0/8", "server"),
        ("127.0.0.1", "127.1.0.0/16,127.0.", "one"),
    ] {
        let variables = [("http_proxy", "ONE"), ("no_proxy", exempt)];
        let answer = ask(&format!("http://{host}:PORT/"), &variables).await;
        assert!(answer.starts_with(expected), "{exempt}: {answer}");
    }
}

#[tokio::test]
async fn a_proxy_gets_its_password_and_errors_show_no_secret() {
    let variables = [("all_proxy", "me:p%3Ass@ONE")];
    let answer = ask("http://mirror.corp.test:PORT/", &variables).await;
    assert!(answer.contains("proxy-authorization: Basic bWU6cDpzcw=="), "{answer}");

    let error = ask("https://mirror.corp.test:PORT/KEY", &variables).await;
    assert!(error.contains("https_proxy") && !error.contains("KEY"), "{error}");

    // The port is ours, but does not listen.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let address = closed.local_addr().unwrap();
    let variables = [("all_proxy", &*format!("me:secret@{address}"))];
    let error = ask("http://mirror.corp.test:PORT/KEY", &variables).await;
    assert!(error.starts_with(&format!("the proxy http://{address}/ failed")), "{error}");
    assert!(!error.contains("KEY") && !error.contains("secret"), "{error}");
}

#[test]
fn an_invalid_proxy_is_named_and_not_bypassed() {
    let environment = |name: &str| (name == "HTTPS_PROXY").then(|| "http://me:secret@a:b".into());
    let error = proxied(&["http", "https"], environment).unwrap_err().to_string();
    assert!(error.contains("HTTPS_PROXY") && !error.contains("secret"), "{error}");
}

#[test]
fn only_this_machine_is_local() {
    let is_local = |host| is_local(&parse_url(&format!("http://{host}:1/")).unwrap());
    for host in ["127.8.0.1", "LocalHost.", "[::1]", "[::ffff:127.0.0.1]", "0.0.0.0", "[::]"] {
        assert!(is_local(host), "{host}");
    }
    assert!(!["localhost.test", "192.0.2.1", "[2001:db8::1]"].into_iter().any(is_local));
}

#[test]
fn a_url_that_needs_repair_is_refused() {
    for text in ["https:///KEY", "http:a", "http://a\\b", "http://a/b c", "ws://a", "a:1", ""] {
        assert_eq!(parse_url(text), None, "{text}");
    }
}
