/** Returns whether a checkout's installed packages match its lockfile. */
export function installed(folder?: string): boolean;
/** Installs any missing dependencies, then runs a script from this folder on the project's own Node. */
export function bootstrap(script: string): Promise<never>;
