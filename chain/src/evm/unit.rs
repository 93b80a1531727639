//! The name of a chain's native unit, which JSON-RPC does not report.

/// Returns the symbol and decimals of a chain's native currency.
pub(super) const fn of(chain_id: u64) -> (&'static str, u8) {
    let name = match chain_id {
        // Ethereum, OP Mainnet, Base and Arbitrum One, then their test networks.
        1 | 10 | 8_453 | 42_161 | 11_155_111 | 11_155_420 | 84_532 | 421_614 => "ETH",
        // Subtensor's EVM and its test network.
        964 | 945 => "TAO",
        _ => "units",
    };
    (name, 18)
}
