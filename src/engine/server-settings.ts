/** Decides whether running servers still match the settings. */
import { isDeepStrictEqual } from 'node:util';
import { HumanError } from '../protocol/errors.ts';
import type { Settings } from '../protocol/settings.ts';
import { text } from '../protocol/text.ts';

function relevant({ runtime, external, images, containers }: Settings): unknown[] {
  if (runtime === 'processes') return [runtime];
  return runtime === 'external' ? [runtime, external] : [runtime, images, containers];
}

export function sameServers(a: Settings, b: Settings): boolean {
  return isDeepStrictEqual(relevant(a), relevant(b));
}

export function settingsChanged(): HumanError {
  return new HumanError(
    'settings-changed',
    text(
      'The server settings changed, so the lab stopped using your external servers.',
      '服务器设置已更改，实验已停止使用原来的外部服务器。',
    ),
    text('Start the lab again to apply the new settings.', '请重新开始实验以应用新设置。'),
  );
}
