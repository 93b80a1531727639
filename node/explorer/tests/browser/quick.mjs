// The browser tests of the quick tier: every view, proofs, and text from others. See all.mjs for the variables.

import "./views.test.mjs";
import "./verify.test.mjs";
import "./markup.test.mjs";
import "./lifecycle.test.mjs";
