//! Chooses the HTTP proxy for a request from the environment.

/// Returns the address in the variable for the request's scheme, or else in `ALL_PROXY`, or else in
/// that for the other scheme. Skips SOCKS proxies, which the HTTP client cannot use. The caller
/// applies `NO_PROXY`.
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
