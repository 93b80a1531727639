// The package's README. The node parses it, and only the elements listed here are built from that tree.
import { h, type ComponentChild } from "preact";
import type { ReadmeElement } from "../../api/types.ts";
import { pictureAt } from "../../media/media.ts";
import { clean } from "../../ui/format.ts";
import { httpsUrl } from "./text.ts";

const MAX_DEPTH = 16;
const PLAIN = new Set(["p", "blockquote", "code", "ul", "li", "tr", "td", "em", "strong", "del"]);
/** The more exact elements for which a plain one can stand. */
const VARIANTS = new Set(["details", "summary", "kbd", "sub", "sup", "th"]);
/** The node wraps an SVG so that it runs no script and loads nothing, even if it is opened as a page. */
const SVG = "data:image/svg+xml;base64,";

/** The prefix keeps an author's names apart from the explorer's own ids. */
const anchorId = (name: string | null | undefined) => (name == null ? undefined : `readme-${name}`);

/** Scrolls to a place in the README. An ordinary link cannot, because the URL's fragment is the route. */
function jump(event: MouseEvent, target: string): void {
  event.preventDefault();
  const place =
    document.getElementById(anchorId(target) ?? "") ?? (event.target as Element).closest(".readme");
  if (!(place instanceof HTMLElement)) return;
  for (let folded; (folded = place.closest("details:not([open])"));) folded.setAttribute("open", "");
  place.tabIndex = -1;
  place.focus({ preventScroll: true });
  place.scrollIntoView();
}

/** The README's headings go below the card's `h2`, and skip no level, whichever its author chose. */
function headingLevels(): (level: number) => number {
  const open: number[] = [];
  return (level) => {
    while ((open.at(-1) ?? 0) >= level) open.pop();
    return Math.min(6, 2 + open.push(level));
  };
}

export function renderReadme(elements: readonly ReadmeElement[]): ComponentChild[] {
  const levelFor = headingLevels();

  // The node omits empty fields.
  function render(element: ReadmeElement, depth: number): ComponentChild {
    if (depth > MAX_DEPTH) return null;
    const { tag, variant, text, url, target, children = [] } = element;
    const id = anchorId(element.id);
    const layout = { id, "data-align": element.align, colSpan: element.columns, rowSpan: element.rows };
    const inner = (some = children) => some.map((child) => render(child, depth + 1));
    if (variant && VARIANTS.has(variant)) return h(variant, { ...layout, open: element.open }, inner());
    if (PLAIN.has(tag)) return h(tag, layout, inner());
    if (/^h[1-6]$/.test(tag)) return h(`h${levelFor(Number(tag[1]))}`, layout, inner());
    switch (tag) {
      case "text":
        return clean(text ?? "");
      case "br":
      case "hr":
        return h(tag, null);
      case "pre":
        return <pre tabIndex={0}>{inner()}</pre>;
      case "ol":
        return <ol start={Number(text) || 1}>{inner()}</ol>;
      case "table":
        return (
          <div class="table-scroll" tabIndex={0}>
            <table>
              {inner(children.filter((child) => child.tag === "thead"))}
              <tbody>{inner(children.filter((child) => child.tag === "tr"))}</tbody>
            </table>
          </div>
        );
      case "thead":
        return (
          <thead>
            <tr>
              {inner(children.map((cell) => ({ ...cell, variant: cell.children?.length ? "th" : null })))}
            </tr>
          </thead>
        );
      case "a": {
        if (id) return <span id={id} />;
        if (target != null)
          return (
            <a href="#/" onClick={(event) => jump(event, target)}>
              {inner()}
            </a>
          );
        const address = httpsUrl(url ?? "");
        if (!address) return inner();
        return (
          <a href={address} title={address} target="_blank" rel="noopener noreferrer nofollow">
            {inner()}
          </a>
        );
      }
      case "img":
        return url && (url.startsWith(SVG) || pictureAt(url)) ? (
          <img
            src={url}
            alt={clean(text ?? "")}
            width={element.width ?? undefined}
            height={element.height ?? undefined}
          />
        ) : (
          clean(text ?? "")
        );
      default:
        return null;
    }
  }

  return elements.map((element) => render(element, 0));
}
