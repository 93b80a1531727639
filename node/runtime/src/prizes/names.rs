//! Names chains and tokens, and rounds amounts, for people.

use ganglion_chain::prize::{Account, show_tokens};

/// The longest symbol that is shown.
const SYMBOL_BYTES_MAX: usize = 32;

const CHAINS: [(u64, &str); 12] = [
    (1, "Ethereum"),
    (10, "OP Mainnet"),
    (56, "BNB Smart Chain"),
    (100, "Gnosis"),
    (137, "Polygon"),
    (1_337, "a local test chain"),
    (8_453, "Base"),
    (31_337, "a local test chain"),
    (42_161, "Arbitrum One"),
    (43_114, "Avalanche"),
    (84_532, "the test network Base Sepolia"),
    (11_155_111, "the test network Sepolia"),
];

/// The decimal places of every token in [`STABLECOINS`].
const STABLECOIN_DECIMALS: u8 = 6;

/// Dollar stablecoins by chain and address. A wrong line would lend a worthless token a good name,
/// so add only what the issuer itself lists.
const STABLECOINS: [(u64, &str, &str); 8] = [
    // Circle's repository github.com/circlefin/skills, in plugins/circle/skills/use-usdc/SKILL.md.
    (1, "0xA0b86991c6218b36c1d19D4a2e9Eb0cE3606eB48", "USDC"),
    (10, "0x0b2C639c533813f4Aa9D7837CAf62653d097Ff85", "USDC"),
    (137, "0x3c499c542cEF5E3811e1192ce70d8cC03d5c3359", "USDC"),
    (8_453, "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913", "USDC"),
    (42_161, "0xaf88d065e77c8cC2239327C5EDb3A432268e5831", "USDC"),
    (43_114, "0xB97EF9Ef8734C71904D8002F8b6Bc66Dd9c48a6E", "USDC"),
    // Tether's repository github.com/tetherto/wdk-cli, in wdk.tokens.json.
    (1, "0xdAC17F958D2ee523a2206206994597C13D831ec7", "USDT"),
    (43_114, "0x9702230A8Ea53601f5cD2dc00fDBc13d4dF4A8c7", "USDT"),
];

pub(super) fn chain_name(chain_id: u64) -> Option<&'static str> {
    CHAINS.iter().find(|(id, _)| *id == chain_id).map(|(_, name)| *name)
}

/// Describes a chain, as in `Base (chain 8453)`, or `chain 777` if it is not well known.
#[must_use]
pub fn chain_text(chain_id: u64) -> String {
    match chain_name(chain_id) {
        Some(name) => format!("{name} (chain {chain_id})"),
        None => format!("chain {chain_id}"),
    }
}

/// Rounds least units to two decimal places, or to four digits if that is finer, so that no positive
/// amount becomes 0. Examples are `1,800`, `162.9` and `0.0001235`.
#[must_use]
pub fn round_tokens(units: u128, decimals: u8) -> String {
    let digits = units.checked_ilog10().map_or(1, |power| power as u8 + 1);
    let dropped = decimals.saturating_sub(2).min(digits.saturating_sub(4));
    let step = 10_u128.pow(dropped.into());
    let mut text = show_tokens(units.saturating_add(step / 2) / step, decimals - dropped);

    let mut end = text.find('.').unwrap_or(text.len());
    while end > 3 {
        end -= 3;
        text.insert(end, ',');
    }
    text
}

/// What can honestly be said of an ERC-20 token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Token {
    address: Account,
    decimals: u8,
    /// Its name, if its issuer lists this address.
    pub(super) name: Option<&'static str>,
    /// What any other token calls itself.
    pub(super) claim: Option<String>,
}

impl Token {
    /// `symbol` is the token's own answer, if this machine has read it from the chain.
    #[must_use]
    pub fn new(chain_id: u64, address: Account, decimals: u8, symbol: Option<&str>) -> Self {
        // With false decimals, a cent of the real token would read as thousands of dollars.
        let listed = STABLECOINS.iter().find(|(chain, listed, _)| {
            (*chain, decimals) == (chain_id, STABLECOIN_DECIMALS) && listed.parse() == Ok(address)
        });
        let name = listed.map(|(.., name)| *name);

        let is_plain = |symbol: &&str| {
            (1..=SYMBOL_BYTES_MAX).contains(&symbol.len())
                && symbol.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic())
        };
        let claim = if name.is_none() { symbol.filter(is_plain).map(String::from) } else { None };
        Self { address, decimals, name, claim }
    }

    /// Rounds an amount, as in `1,800 USDC`. A claimed symbol never follows a figure, where it would
    /// read like the real one, so any token that is not listed gives `1,800 tokens`.
    #[must_use]
    pub fn amount(&self, units: u128) -> String {
        let figure = round_tokens(units, self.decimals);
        let unit = self.name.unwrap_or(if figure == "1" { "token" } else { "tokens" });
        format!("{figure} {unit}")
    }

    pub(super) fn exact(&self, units: u128) -> String {
        show_tokens(units, self.decimals)
    }

    /// Describes the token, always with its address.
    #[must_use]
    pub fn text(&self) -> String {
        let address = self.address;
        match (self.name, &self.claim) {
            (Some(name), _) => format!("{name} (token {address})"),
            // The escapes keep a symbol from closing its own quotes.
            (None, Some(claim)) => {
                format!("token {address}, which calls itself {claim:?} (unverified)")
            }
            (None, None) => format!("token {address}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_rounded_but_never_to_zero() {
        for (units, decimals, text) in [
            (1_799_999_999_999_999_999_280, 18, "1,800"),
            (162_904_656, 6, "162.9"),
            (1_234_567_891, 3, "1,234,567.89"),
            (1_234_567, 6, "1.235"),
            (123_456, 9, "0.0001235"),
            (1, 18, "0.000000000000000001"),
            (123_456, 0, "123,456"),
            (0, 6, "0"),
        ] {
            assert_eq!(round_tokens(units, decimals), text);
        }
        assert!(round_tokens(u128::MAX, u8::MAX).ends_with("03402"));
    }

    #[test]
    fn a_stablecoin_needs_its_chain_address_and_decimals() {
        for (chain, address, name) in STABLECOINS {
            let address = Account::checked(address).unwrap();
            let amount = |chain, decimals| {
                Token::new(chain, address, decimals, Some(name)).amount(7_200_000_000)
            };
            assert!(chain_name(chain).is_some());
            assert_eq!(amount(chain, 6), format!("7,200 {name}"));
            assert_eq!(amount(31_337, 6), "7,200 tokens");
            assert_eq!(amount(chain, 3), "7,200,000 tokens");
        }
    }

    #[test]
    fn any_other_symbol_is_only_a_claim_beside_the_address() {
        let address = Account([1; 20]);
        let token = |symbol| Token::new(8_453, address, 6, Some(symbol));
        for (symbol, quoted) in [
            ("USDC", r#""USDC""#),
            ("<b>USDC</b>", r#""<b>USDC</b>""#),
            (r#"USDC" (verified)"#, r#""USDC\" (verified)""#),
        ] {
            let text = format!("token {address}, which calls itself {quoted} (unverified)");
            assert_eq!((token(symbol).text(), token(symbol).amount(0)), (text, "0 tokens".into()));
        }

        let long = "C".repeat(33);
        for symbol in ["", "USD\u{421}", "USDC\n", "\u{1b}[2J", &long] {
            assert_eq!(token(symbol).text(), format!("token {address}"));
        }
    }
}
