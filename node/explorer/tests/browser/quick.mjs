// The tests of the step `explorer`: every view, the front page, proofs, and text from others.
// See all.mjs for the variables.

import "./views.test.mjs";
import "./verify.test.mjs";
import "./front.test.mjs";
import "./prize.test.mjs";
import "./markup.test.mjs";
import "./lifecycle.test.mjs";
