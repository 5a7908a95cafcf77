/** Finds the secrets that a project's own settings and source code can pass on to a server. */
import { registerSetting, registerSource } from '../../../../common/redaction/process-secrets.ts';
import { envFilesOf } from './env-files.ts';
import { ProjectFiles } from './project-files.ts';
import { resolved } from './settings.ts';
import { parseSettings } from './spring-settings.ts';

const settingsFile =
  /(?:^|\/)(?:(?:application|bootstrap|config|settings|secrets?)\b.*\.(?:ya?ml|json)|(?!messages)[^/]+\.properties)$/;
const sourceFile = /\.(?:[cm]?[jt]s|py|go|java|kt|scala|rb|php|cs|rs|exs?|toml|ini)$/;
const bundle = /(?:^|\/)(?:dist|static|assets)\/.*js$|\.min\.js$/;

/**
 * Registers the secrets with the process's redactor, and returns them.
 * @param commands can name an env file outside the project
 */
export function registerProjectSecrets(root: string, commands: readonly string[] = []): string[] {
  const files = new ProjectFiles(root, commands);
  const settings = [
    ...envFilesOf(files).flatMap((file) => file.settings),
    ...files.paths.filter((path) => settingsFile.test(path)).flatMap((path) => parseSettings(files, path).flat()),
  ];
  const sources = files.paths.filter(
    (path) => sourceFile.test(path) && (!bundle.test(path) || files.commands.includes(path)),
  );
  const inherited = (name: string): string | undefined => process.env[name];
  return [
    ...settings.flatMap(({ name, value }) => registerSetting(name, resolved(value, inherited))),
    ...sources.map((path) => files.code(path)).flatMap(registerSource),
  ];
}
