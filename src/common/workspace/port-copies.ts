/** A lab's client in Java, Python or Go runs from a project in the cache, but histories cite the lab's own file. */

/**
 * Returns the prefix of the name of the project's folder.
 * @param file relative to the labs folder
 */
export function portBuildId(file: string): string {
  return `port-${file.replace(/\.\w+$/, '').replace('/', '_')}`;
}

const copy = /[/\\]libraries[/\\]port-([\da-z-]+)_([\w-]+)-[\da-f]{12}[/\\](?:.+[/\\]Exercise|exercise)(\.\w+)$/;

/** If a file is the copy of a port, returns that port's path relative to the labs folder. */
export function portCopiedTo(file: string): string | undefined {
  const [, lab, name, extension] = copy.exec(file) ?? [];
  return lab && `${lab}/${name}${extension}`;
}
