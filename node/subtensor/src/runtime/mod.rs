//! Storage items and runtime calls. Each is declared once, with its types and the function that
//! answers it, and the metadata is generated from these declarations.

mod apis;
mod fields;
mod items;
mod metadata;
pub(crate) mod storage;
pub(crate) mod view;

use parity_scale_codec::{DecodeAll as _, Encode as _};

use self::apis::Apis;
use self::storage::Storage;
use self::view::View;
use crate::endpoint::Endpoint;
use crate::error::{Result, RpcError};

pub(crate) struct Runtime {
    pub(crate) storage: Storage,
    apis: Apis,
    pub(crate) metadata_v14: Vec<u8>,
    metadata_v15: Vec<u8>,
    /// The runtime version. It is a hash of the metadata, because clients cache metadata on disk by
    /// this number.
    pub(crate) spec_version: u32,
}

impl std::fmt::Debug for Runtime {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Runtime({})", self.spec_version)
    }
}

impl Runtime {
    pub(crate) fn new(block_ms: u64, is_strict: bool) -> Self {
        let storage = items::all(is_strict);
        let apis = apis::all();
        let (metadata_v14, metadata_v15) = metadata::generate(&storage, &apis, block_ms);
        let [low, high, ..] = *blake3::hash(&metadata_v15).as_bytes();
        let spec_version = 100_000 + u32::from(u16::from_le_bytes([low, high]));
        Self { storage, apis, metadata_v14, metadata_v15, spec_version }
    }

    /// Answers `state_call`. The metadata needs no state, so it exists at every block.
    pub(crate) fn call(
        &self,
        (endpoint, block): (&Endpoint, u32),
        name: &str,
        mut arguments: &[u8],
    ) -> Result<Vec<u8>> {
        Ok(match name {
            "Metadata_metadata" => self.metadata_v14.encode(),
            "Metadata_metadata_versions" => vec![14_u32, 15].encode(),
            "Metadata_metadata_at_version" => match u32::decode_all(&mut arguments) {
                Ok(14) => Some(&self.metadata_v14).encode(),
                Ok(15) => Some(&self.metadata_v15).encode(),
                _ => None::<()>.encode(),
            },
            _ => {
                let unknown = || RpcError::no_counterpart(name.replacen('_', ".", 1));
                let method = self.apis.find(name).ok_or_else(unknown)?;
                (method.answer)(&View::at(endpoint, block)?, arguments)?
            }
        })
    }
}
