// Runs all browser tests in one process, so that they share a browser and testnets. Each file also runs alone.
//
// escrow.test.mjs is left out, because it needs a chain.
//
// GANGLION              the binary (default: ganglion on PATH)
// CHROMIUM              the browser (default: chromium on PATH)
// GANGLION_TEST_PROOFS  the proofs that the Rust tests write when this is set
// EXPLORER_BUNDLE       a directory from `npm run build`, to test in place of the binary's bundle
// EXPLORER_SCREENSHOTS  a directory in which some tests save their pages
// EXPLORER_SLOWDOWN     a factor for epoch lengths, on a slow or busy machine (default: 1)

import "./views.test.mjs";
import "./navigation.test.mjs";
import "./live.test.mjs";
import "./verify.test.mjs";
import "./playground.test.mjs";
import "./front.test.mjs";
import "./prize.test.mjs";
import "./markup.test.mjs";
import "./publishing.test.mjs";
import "./scale.test.mjs";
import "./states.test.mjs";
import "./history.test.mjs";
import "./figures.test.mjs";
import "./marking.test.mjs";
import "./leaderboard.test.mjs";
import "./contestant.test.mjs";
import "./tracks.test.mjs";
import "./external.test.mjs";
import "./lifecycle.test.mjs";
import "./restart.test.mjs";
