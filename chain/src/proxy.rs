//! Chooses the HTTP proxy for a request from the environment.

use ureq::Proxy;
use ureq::http::Uri;

/// Returns the proxy that the environment names for `uri`, unless `NO_PROXY` exempts its host.
#[must_use]
pub fn environment_proxy(uri: &Uri) -> Option<Proxy> {
    if Proxy::try_from_env()?.is_no_proxy(uri) || has_exempt_prefix(uri.host()?) {
        return None;
    }
    tunnel_through(&proxy_address(uri.scheme_str() == Some("https"))?)
}

/// Returns whether `host` begins with an entry of `NO_PROXY` that ends in a dot, such as `192.168.`.
/// The HTTP client knows only `192.168.*`.
fn has_exempt_prefix(host: &str) -> bool {
    let host = host.to_ascii_lowercase();
    let list = std::env::var("NO_PROXY").or_else(|_| std::env::var("no_proxy"));
    let list = list.unwrap_or_default().to_ascii_lowercase();

    list.split(',').map(str::trim).any(|entry| entry.ends_with('.') && host.starts_with(entry))
}

/// Returns a proxy that is asked for a tunnel even for plain HTTP, because some offer nothing else.
fn tunnel_through(address: &str) -> Option<Proxy> {
    let parsed = Proxy::new(address).ok()?;
    let mut proxy = Proxy::builder(parsed.protocol()).host(parsed.host()).port(parsed.port());
    if let Some(username) = parsed.username() {
        proxy = proxy.username(username);
    }
    if let Some(password) = parsed.password() {
        proxy = proxy.password(password);
    }

    proxy.force_tunnel(true).build().ok()
}

/// Returns the address in the variable for the request's scheme, or else in `ALL_PROXY`, or else in
/// that for the other scheme. Skips SOCKS proxies, which the HTTP client cannot use.
#[must_use]
pub fn proxy_address(is_https: bool) -> Option<String> {
    let mut names = ["http_proxy", "all_proxy", "https_proxy"];
    if is_https {
        names.reverse();
    }
    let names = names.into_iter().flat_map(|name| [name.to_uppercase(), name.to_owned()]);
    names.flat_map(std::env::var).find(|address| {
        let scheme = address.split_once("://").map_or("http", |(scheme, _)| scheme);
        !address.is_empty() && ["http", "https"].contains(&scheme.to_lowercase().as_str())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tunnel_keeps_the_proxys_address_and_credentials() {
        let proxy = tunnel_through("https://user%40work:p%3Aw@[::1]:3128").unwrap();

        assert!(proxy.force_tunnel());
        assert_eq!(proxy.protocol(), ureq::ProxyProtocol::Https);
        assert_eq!((proxy.host(), proxy.port()), ("[::1]", 3128));
        assert_eq!((proxy.username(), proxy.password()), (Some("user@work"), Some("p:w")));
    }
}
