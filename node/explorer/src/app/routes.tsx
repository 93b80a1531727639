import type { ComponentType } from "preact";
import { Metagraph } from "../views/metagraph/metagraph.tsx";
import { Overview } from "../views/overview/overview.tsx";
import type { ViewProps } from "./router.ts";

/** The view of each path. A colon stands for the view's `param`. */
export const routes: Record<string, ComponentType<ViewProps>> = {
  "/": Overview,
  "/metagraph": Metagraph,
};
