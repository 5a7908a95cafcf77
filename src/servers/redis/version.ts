/** Returns the version from an `INFO server` reply, or ''. Valkey keeps `redis_version` at 7.2.4 for compatibility. */
export function serverVersion(info: string): string {
  return (/^valkey_version:(\S+)/m.exec(info) ?? /^redis_version:(\S+)/m.exec(info))?.[1] ?? '';
}
