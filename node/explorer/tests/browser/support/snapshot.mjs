import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

/** Gives `node` a snapshot in place of the subnet's history, and returns its epoch. */
export async function importSnapshot(net, node) {
  const { spare } = net.nodes;
  const stop = await spare.run({ snapshot_every: "2" });
  const directory = join(spare.directory, "snapshots");
  const hasSnapshot = () =>
    existsSync(directory) && readdirSync(directory).some((name) => name.endsWith(".snapshot"));
  await net.waitFor("a snapshot", hasSnapshot).finally(stop);
  const file = join(net.directory, `${node.name}.snapshot`);
  const { epoch, checkpoint } = await net.cli("snapshot", "export", "--node", spare.name, "--out", file);
  await net.cli("snapshot", "import", "--node", node.name, file, "--checkpoint", checkpoint);
  return epoch;
}
