// The shared styles come first, so that a view's own rules override them.
import "./styles/index.css";
import { render } from "preact";
import { receive } from "./api/live.ts";
import { subscribe } from "./api/subscribe.ts";
import { App } from "./app/app.tsx";
import { startTheme } from "./app/theme.ts";

startTheme();
subscribe(receive);
render(<App />, document.getElementById("app") ?? document.body);
