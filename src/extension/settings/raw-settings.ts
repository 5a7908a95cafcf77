import { type SettingKey, settingKeys } from '../manifest-ids.ts';

/** A setting's value in each VS Code configuration scope. */
export interface SettingScopes {
  readonly globalValue?: unknown;
  readonly workspaceValue?: unknown;
  readonly workspaceFolderValue?: unknown;
}

/**
 * Returns the user's settings as a nested object, without defaults. The lab process validates them. An untrusted
 * workspace's settings are ignored, because they could specify an arbitrary image, server or folder.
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

/** Returns VS Code's `http.proxy` and `http.noProxy`, unless `http.proxySupport` turns them off for extensions. */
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
