import { render } from "preact";
import { App } from "./App";
import { storeToken } from "./data/token";
import { escapeDisplayedText } from "./escaping";

storeToken();
escapeDisplayedText();

const root = document.getElementById("app");
if (root) render(<App />, root);
