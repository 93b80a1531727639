// The package of the "gallery" subnet: a sample with a picture and a sound, and a hostile README.

import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { base64, png, wav } from "../../unit/support/files.mjs";
import { MARKUP } from "./markup.mjs";

export const DESCRIPTION = "Return each picture and sound unchanged.";

const VECTOR = `<svg xmlns="http://www.w3.org/2000/svg" width="60" height="30" onload="window.ran=1">
<rect width="60" height="30" fill="teal"/><image href="https://pictures.test/b.png" width="9" height="9"/>
</svg>`;

const README = `<h1 align="center">Gallery</h1>
<!-- omit in toc -->
<p align="center"><img src="/gradient.png?raw=true" alt="Logo" width="60"><br><a href="#details">More</a></p>

Miners are **scored** by their \`error\`. See [the rules](https://example.org/rules).

Model | Error
---|---
Best | 1

![A gradient](gradient.png) ![Remote](https://pictures.test/a.png) ![Vector](vector.svg)
[A script](javascript:window.ran=1) [Plain](http://example.org/) ${MARKUP.name} \u202e

${MARKUP.error}

<iframe src="https://pictures.test/"></iframe>

\`\`\`
${MARKUP.output}
\`\`\`

${"x".repeat(2_000)}

<details><summary>Folded</summary>

## Details

</details>
`;

/** Writes the project into a new temporary directory, and returns that. */
export function writeGallery() {
  const directory = mkdtempSync(join(tmpdir(), "ganglion-gallery-"));
  const files = {
    "ganglion.toml": `description = "${DESCRIPTION}"\ninclude = ["README.md", "*.json", "*.png", "*.svg"]\n`,
    "README.md": README,
    "gradient.png": png(120, 20),
    "vector.svg": VECTOR,
    "sample.json": JSON.stringify({ image: base64(png(32, 16)), audio: base64(wav(0.25)) }),
  };
  for (const [name, contents] of Object.entries(files)) writeFileSync(join(directory, name), contents);
  return directory;
}
