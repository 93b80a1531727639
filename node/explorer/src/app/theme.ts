// The colour theme: the system's, unless the viewer chose the other one.
import { Store, useStore } from "../api/store.ts";

export type Theme = "light" | "dark";

const STORAGE_KEY = "ganglion-theme";
const prefersDark = matchMedia("(prefers-color-scheme: dark)");
const systemTheme = (): Theme => (prefersDark.matches ? "dark" : "light");

function storedTheme(): Theme | null {
  try {
    const value = localStorage.getItem(STORAGE_KEY);
    return value === "light" || value === "dark" ? value : null;
  } catch {
    return null;
  }
}

const theme = new Store<Theme>("light");

function apply(next: Theme): void {
  document.documentElement.dataset.theme = next;
  theme.set(next);
}

export function startTheme(): void {
  const update = () => apply(storedTheme() ?? systemTheme());
  prefersDark.addEventListener("change", update);
  addEventListener("storage", update);
  update();
}

/** Choosing the system's theme goes back to following the system. */
export function chooseTheme(next: Theme): void {
  apply(next);
  try {
    if (next === systemTheme()) localStorage.removeItem(STORAGE_KEY);
    else localStorage.setItem(STORAGE_KEY, next);
  } catch {
    // Storage is blocked: the choice lasts until the page is closed.
  }
}

export const useTheme = (): Theme => useStore(theme);

/** The current value of a design token such as `--accent`, for drawing on a canvas. */
export const token = (name: string): string =>
  getComputedStyle(document.documentElement).getPropertyValue(name).trim();
