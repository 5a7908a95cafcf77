import type { SettingKey } from '../manifest-ids.ts';
import { settingKeys } from '../manifest-ids.ts';

/** What VS Code knows of one setting, at each level where it can be set. */
export interface SettingScopes {
  readonly globalValue?: unknown;
  readonly workspaceValue?: unknown;
  readonly workspaceFolderValue?: unknown;
}

/**
 * The settings as the person wrote them, nested at the dots, unchecked and without defaults (the lab process checks them).
 * What an untrusted workspace says of them is not used: it could name an image, a server or a folder of its own.
 */
export function rawSettings(
  inspect: (key: SettingKey) => SettingScopes | undefined,
  trusted: boolean,
): Record<string, unknown> {
  const raw: Record<string, unknown> = {};
  for (const key of settingKeys) {
    const value = effectiveValue(inspect(key), trusted);
    if (value !== undefined) put(raw, key.split('.'), value);
  }
  return raw;
}

/** VS Code's `http.proxy` and `http.noProxy`, unless `http.proxySupport` turns them off for extensions. */
export function proxySettings(
  inspect: (key: string) => SettingScopes | undefined,
  trusted: boolean,
): { url: string; bypass: string[] } | undefined {
  const [support, url, bypass] = ['proxySupport', 'proxy', 'noProxy'].map((key) =>
    effectiveValue(inspect(key), trusted),
  );
  if (support === 'off') return undefined;
  return { url: typeof url === 'string' ? url : '', bypass: Array.isArray(bypass) ? bypass.map(String) : [] };
}

function effectiveValue(levels: SettingScopes | undefined, trusted: boolean): unknown {
  return (trusted ? (levels?.workspaceFolderValue ?? levels?.workspaceValue) : undefined) ?? levels?.globalValue;
}

function put(into: Record<string, unknown>, path: string[], value: unknown): void {
  const [head = '', ...rest] = path;
  if (rest.length === 0) {
    into[head] = value;
    return;
  }
  into[head] ??= {};
  put(into[head] as Record<string, unknown>, rest, value);
}
