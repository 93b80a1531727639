use super::index::Contents;
use super::*;
use crate::outbox::test_payload as payload;
use crate::outbox::test_support::MemoryFile;
use crate::{ChainPoint, Medium as _, Publisher, limits};

/// A rate-limited endpoint that serves ten blocks at a time.
#[derive(Default)]
struct Chain {
    best: u64,
    /// Blocks from this height on are those of a second branch.
    fork: Option<u64>,
    /// The block height and epoch of each anchor.
    anchors: Vec<(u64, u64)>,
    kept_from: u64,
    reads: Vec<RangeInclusive<u64>>,
}

impl Chain {
    fn block_ref(&self, height: u64) -> BlockRef {
        let mut hash = [u8::from(self.fork.is_some_and(|fork| height >= fork)); 32];
        hash[..8].copy_from_slice(&height.to_be_bytes());
        BlockRef { height, hash }
    }

    /// Returns how the search ended and the heights of the epoch's anchors.
    async fn search(
        &mut self,
        index: &mut Index,
        epoch: u64,
        effort: Effort,
    ) -> (SearchOutcome, Vec<u64>) {
        let [finalized, parent, best] = [30, 1, 0].map(|depth| self.block_ref(self.best - depth));
        let heads = Heads { finalized, best, parent: parent.hash };
        let (subnet, epoch) = (payload(1, 1).subnet(), Epoch::new(epoch));
        self.reads.clear();
        index.follow(self, &heads).await.unwrap();
        let outcome = extend(index, self, 0..=best.height, (subnet, epoch), effort.into()).await;
        let found = index.found(subnet, &(epoch..=epoch), heads.heights());
        (outcome.unwrap(), found.iter().map(|found| found.point.height).collect())
    }
}

fn entry(height: u64, epoch: u64) -> Entry {
    Entry {
        payload: payload(epoch, epoch),
        publisher: Publisher::new(&[9; 32]).unwrap(),
        point: ChainPoint { height, block: [1; 32], index: 0, transaction: [2; 32] },
        succeeded: true,
        fee: 7,
    }
}

impl Source for Chain {
    async fn hash_at(&mut self, height: u64) -> Result<Option<[u8; 32]>, AnchorError> {
        Ok(Some(self.block_ref(height).hash))
    }

    async fn read_newest(
        &mut self,
        gap: RangeInclusive<u64>,
    ) -> Result<Option<Blocks>, AnchorError> {
        let blocks = gap.end().saturating_sub(9).max(*gap.start())..=*gap.end();
        self.reads.push(blocks.clone());
        let inside = self.anchors.iter().filter(|(height, _)| blocks.contains(height));
        let found = inside.map(|(height, epoch)| entry(*height, *epoch)).collect();
        Ok((*gap.end() >= self.kept_from).then_some((blocks, found)))
    }

    fn is_rate_limited(&self) -> bool {
        true
    }
}

#[tokio::test]
async fn a_search_reads_the_newest_blocks_and_continues_after_a_restart() {
    let file = MemoryFile::default();
    let mut chain = Chain { best: 9_000_000, anchors: vec![(8_999_955, 1)], ..Chain::default() };
    let mut index = Index::open(Box::new(file.clone()));
    assert_eq!(chain.search(&mut index, 1, Effort::Quick).await, (SearchOutcome::Bounded, vec![]));
    assert_eq!(chain.reads, [8_999_991..=9_000_000, 8_999_981..=8_999_990]);

    chain.best += 3;
    let mut index = Index::open(Box::new(file));
    let found = chain.search(&mut index, 1, Effort::Thorough).await;
    assert_eq!(found, (SearchOutcome::Complete, vec![8_999_955]));
    assert_eq!(chain.reads[..2], [9_000_001..=9_000_003, 8_999_971..=8_999_980]);
    assert_eq!(chain.reads.len(), 4, "it ends at the anchor");
    assert_eq!(
        chain.search(&mut index, 2, Effort::Lookup).await,
        (SearchOutcome::Complete, vec![])
    );
    assert_eq!(chain.reads, []);
}

#[tokio::test]
async fn late_anchor_of_old_epochs_does_not_hide_new_anchors() {
    let mut chain = Chain { best: 100, anchors: vec![(95, 1)], ..Chain::default() };
    let mut index = Index::default();
    chain.search(&mut index, 1, Effort::Quick).await;
    chain.anchors.extend([(105, 2), (150, 1)]);
    chain.best = 150;
    assert_eq!(
        chain.search(&mut index, 2, Effort::Thorough).await,
        (SearchOutcome::Complete, vec![105])
    );
}

#[tokio::test]
async fn replaced_blocks_are_read_again_and_final_ones_are_kept() {
    let mut chain = Chain { best: 100, anchors: vec![(50, 1), (90, 2)], ..Chain::default() };
    let mut index = Index::default();
    chain.search(&mut index, 1, Effort::Thorough).await;
    (chain.fork, chain.anchors, chain.best) = (Some(85), vec![(50, 1), (88, 2)], 105);
    assert_eq!(chain.search(&mut index, 2, Effort::Thorough).await.1, [88]);
    assert_eq!(chain.reads.last().unwrap().start(), &71);
    (chain.fork, chain.anchors) = (None, Vec::new());
    chain.best = 40;
    assert_eq!(
        chain.search(&mut index, 1, Effort::Thorough).await,
        (SearchOutcome::Complete, vec![])
    );
}

#[tokio::test]
async fn missing_blocks_end_a_search_without_an_error() {
    let anchors = vec![(95, 5)];
    let mut chain = Chain { best: 100, kept_from: 91, anchors, ..Chain::default() };
    let found = chain.search(&mut Index::default(), 4, Effort::Thorough).await;
    assert_eq!((found.0, chain.reads.len()), (SearchOutcome::Unavailable, 2));
}

#[test]
fn the_index_and_its_file_are_bounded() {
    let file = MemoryFile::default();
    let mut index = Index::open(Box::new(file.clone()));
    index.insert(0..=9_999, (0..5_000).map(|height| entry(height, 1)).collect());
    for height in (10_001..10_400).step_by(2) {
        index.insert(height..=height, Vec::new());
    }
    index.save();
    let saved = file::from_bytes(&file.read(0, limits::INDEX_BYTES).unwrap()).unwrap();
    assert_eq!(saved.entries.len(), limits::INDEX_ENTRIES);
    assert_eq!(saved.searched.len(), limits::INDEX_RANGES);
    index.insert(u64::MAX..=u64::MAX, Vec::new());
    assert_eq!(index.gaps(&(10_399..=u64::MAX)), [10_400..=u64::MAX - 1]);
}

#[test]
fn ignores_a_truncated_or_damaged_file() {
    let block_ref = |height| BlockRef { height, hash: [3; 32] };
    let contents = Contents {
        subnet: SubnetId::new([1; 32]),
        heads_seen: Some((block_ref(5), block_ref(9))),
        log_blocks: 10,
        searched: vec![(1, 3), (7, 9)],
        entries: vec![entry(8, 1)],
    };
    let bytes = file::to_bytes(&contents);
    assert_eq!(file::from_bytes(&bytes), Some(contents));
    for at in 0..bytes.len() {
        let mut damaged = bytes.clone();
        damaged[at] ^= 1;
        assert_eq!((file::from_bytes(&bytes[..at]), file::from_bytes(&damaged)), (None, None));
    }
}

#[cfg(feature = "evm")]
#[tokio::test]
async fn logs_are_read_again_once_their_blocks_are_final() {
    for (depth, unread) in [(50, vec![51..=60, 101..=110]), (0, vec![69..=110])] {
        let mut chain = Chain::default();
        let mut index = Index::default();
        index.insert(0..=100, vec![entry(55, 1), entry(90, 2)]);
        for height in [100, 110] {
            let [finalized, parent, best] = [depth, 1, 0].map(|by| chain.block_ref(height - by));
            let heads = Heads { finalized, best, parent: parent.hash };
            index.follow_logs(&mut chain, &heads).await.unwrap();
        }
        assert_eq!(index.gaps(&(0..=110)), unread);
        index.insert(51..=110, vec![entry(90, 2), entry(99, 3)]);
        let anchors = index.anchors(payload(1, 1).subnet());
        assert_eq!(anchors.map(|entry| entry.point.height).collect::<Vec<_>>(), [99, 90, 55]);
    }
}

#[test]
fn unwanted_anchors_are_not_indexed() {
    let publishers = vec![entry(1, 1).publisher];
    let mut index = Index::only(crate::Wanted { publishers, until: Epoch::new(2) });
    let strangers = Entry { publisher: Publisher::new(&[8; 32]).unwrap(), ..entry(3, 1) };
    index.insert(1..=3, vec![entry(1, 2), entry(2, 3), strangers]);
    assert!(index.anchors(payload(1, 1).subnet()).eq([&entry(1, 2)]));
}
