import assert from "node:assert/strict";
import { test } from "node:test";

import { base64, png, SVG } from "./support/files.mjs";
import { load } from "./support/load.mjs";

const { renderReadme } = await load("views/join/readme.tsx");

const text = (content) => ({ tag: "text", text: content });
const element = (tag, fields, ...children) => ({ tag, ...fields, children });

/** Writes what is rendered as `tag@address(children)`. */
function outline(node) {
  if (Array.isArray(node)) return node.map(outline).join("");
  if (!node?.type) return node ?? "";
  const address = node.props.href ?? node.props.src;
  return `${node.type}${address ? `@${address}` : ""}(${outline(node.props.children)})`;
}
const rendered = (...document) => outline(renderReadme(document));

test("only listed elements, https links and inline pictures are built", () => {
  const picture = `data:image/png;base64,${base64(png(3, 2))}`;
  const vector = `data:image/svg+xml;base64,${base64(SVG)}`;
  const link = (url) => element("a", { url }, text("x"));
  const image = (url) => ({ tag: "img", url, text: "alt" });
  for (const [source, expected] of [
    [element("p", {}, text("<b>\u202e")), "p(<b>\ufffd)"],
    [element("script", {}, text("window.ran=1")), ""],
    [element("iframe", { url: "https://example.org/" }), ""],
    [link("https://example.org"), "a@https://example.org/(x)"],
    [link("javascript:1"), "x"],
    [link("https://good.org@example.org"), "x"],
    [image(picture), `img@${picture}()`],
    [image("https://example.org/a.png"), "alt"],
    [image(vector), `img@${vector}()`],
    [image(`data:text/html;base64,${base64(SVG)}`), "alt"],
    [element("em", { variant: "sup" }, text("2")), "sup(2)"],
    [element("em", { variant: "script" }, text("2")), "em(2)"],
  ])
    assert.equal(rendered(source), expected);
});

test("an author's anchors cannot take the ids or the routes of the explorer", () => {
  const [heading, anchor, link] = renderReadme([
    element("h1", { id: "main" }),
    element("a", { id: "app" }),
    element("a", { target: "/playground" }, text("x")),
  ]);
  assert.deepEqual([heading.props.id, anchor.props.id, link.props.href], ["readme-main", "readme-app", "#/"]);
});

test("headings stay below the page's own, and skip no level", () => {
  const headings = ["h2", "h5", "h5", "h1", "h3"].map((tag) => ({ tag }));
  assert.equal(rendered(...headings), "h3()h4()h4()h3()h4()");
});

test("a table gets its rows and headings, and nesting is bounded", () => {
  const row = (tag, content) => element(tag, {}, element("td", {}, text(content)));
  assert.equal(
    rendered(element("table", {}, row("thead", "a"), row("tr", "b"))),
    "div(table(thead(tr(th(a)))tbody(tr(td(b)))))",
  );
  let deep = text("end");
  for (let depth = 0; depth < 10_000; depth++) deep = element("em", {}, deep);
  assert.doesNotMatch(rendered(deep), /end/);
});
