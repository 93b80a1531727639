/** Lays out a tree of amounts as a flow diagram: one column per level, bands in proportion. */

export interface FlowNode {
  label: string;
  rao: bigint;
  /** Selects the colour. */
  kind: "emission" | "miners" | "validators" | "owner" | "burned";
  children: FlowNode[];
}

export interface Placed {
  node: FlowNode;
  level: number;
  top: number;
  height: number;
  /** Where its band leaves the parent. */
  source: number;
}

const FLOW_HEIGHT = 190;
const GROUP_GAP = 14;
const BAND_GAP = 4;

/** Each node is centred in a slot that is tall enough for its label and for its children's slots. */
export function layOutFlow(root: FlowNode, levels: number): { nodes: Placed[]; height: number } {
  const size = (node: FlowNode) => (Number(node.rao) / Number(root.rao)) * FLOW_HEIGHT;
  const below = (node: FlowNode, level: number) => (level + 1 < levels ? node.children : []);
  const slot = (node: FlowNode, level: number): number =>
    Math.max(inner(node, level), size(node), level < 2 ? 36 : 18) + (level === 1 ? GROUP_GAP : BAND_GAP);
  const inner = (node: FlowNode, level: number) =>
    below(node, level).reduce((sum, child) => sum + slot(child, level + 1), 0);

  const nodes: Placed[] = [];
  const place = (node: FlowNode, level: number, slotTop: number, source: number) => {
    const middle = slotTop + slot(node, level) / 2;
    const top = middle - size(node) / 2;
    nodes.push({ node, level, top, height: Math.max(1, size(node)), source });
    let childSlot = middle - inner(node, level) / 2;
    let childSource = top;
    for (const child of below(node, level)) {
      place(child, level + 1, childSlot, childSource);
      childSlot += slot(child, level + 1);
      childSource += size(child);
    }
  };
  place(root, 0, 0, 0);
  return { nodes, height: slot(root, 0) };
}

/** The outline of the band that reaches a node, between two horizontal positions. */
export function bandPath({ source, top, height }: Placed, from: number, to: number): string {
  const middle = (from + to) / 2;
  const upper = `M${from} ${source}C${middle} ${source} ${middle} ${top} ${to} ${top}`;
  const lower = `C${middle} ${top + height} ${middle} ${source + height} ${from} ${source + height}`;
  return `${upper}v${height}${lower}z`;
}
