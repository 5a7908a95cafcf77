/** Theme and language selection for pages that open outside the editor. */
import { html, type TemplateResult } from 'lit';
import type { Language } from '../../src/common/text/text.ts';
import { strings } from './strings.ts';

/** Sets the theme class that VS Code would set, based on the browser's color scheme. */
export function followTheme(): void {
  const light = matchMedia('(prefers-color-scheme: light)');
  const apply = (): void => {
    document.body.className = light.matches ? 'vscode-light' : 'vscode-dark';
  };
  light.addEventListener('change', apply);
  apply();
}

export function languageChoice(current: Language, choose: (language: Language) => void): TemplateResult {
  return html`<div class="choice" role="group">${(['en', 'zh-cn'] as const).map(
    (one) =>
      html`<button aria-pressed=${one === current} lang=${one} @click=${() => choose(one)}>${strings.name[one]}</button>`,
  )}</div>`;
}
