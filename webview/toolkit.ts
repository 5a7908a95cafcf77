/** Registers the panel's controls from the VS Code webview toolkit. No other file imports the toolkit. */
import { provideVSCodeDesignSystem, vsCodeButton, vsCodeLink, vsCodeProgressRing } from '@vscode/webview-ui-toolkit';

/** Defines `vscode-button`, `vscode-link` and `vscode-progress-ring`. */
export function registerToolkit(): void {
  provideVSCodeDesignSystem().register(vsCodeButton(), vsCodeLink(), vsCodeProgressRing());
}
