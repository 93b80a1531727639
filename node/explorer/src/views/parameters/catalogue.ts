// Groups the parameters by the topics that the node gives them.
import type { ParameterDescription, ParameterRow } from "../../api/types.ts";

export type Described = ParameterRow & ParameterDescription;

/** The parameters by topic, without the optional tables that are not in use. */
export function byTopic(
  parameters: readonly ParameterRow[],
  descriptions: readonly ParameterDescription[],
): [string, Described[]][] {
  const topics = new Map<string, Described[]>();
  for (const description of descriptions) {
    const { number, topic, in_use } = description;
    const row = parameters.find((one) => one.number === number);
    if (row && in_use) topics.set(topic, [...(topics.get(topic) ?? []), { ...row, ...description }]);
  }
  return [...topics];
}

/** A short unit for a value; for a fraction, its percentage. */
export function unitOf({ unit, value }: ParameterRow): string {
  const percent = (whole: number) => `= ${Number(((Number(value) / whole) * 100).toFixed(1))}%`;
  if (unit.startsWith("u16 fraction")) return percent(65_535);
  if (unit === "millionths" || unit === "decimal") return percent(1_000_000);
  if (unit.startsWith("thousandths")) return `${percent(1_000)} of the epoch`;
  if (["true or false", "duration", "mode", "size", "uid", "version"].includes(unit)) return "";
  const name = unit.replace(/,.*/, "");
  return Number(value) === 1 && name !== "units"
    ? name.replace(/ies$/, "y").replace(/(?<=sh)es$|s$/, "")
    : name;
}
