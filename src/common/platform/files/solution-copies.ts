/** A Java, Python or Go solution runs from a project in the cache, but histories cite the lab's own file. */

/** Returns the prefix of the name of the project's folder. */
export function solutionBuildId(lab: string): string {
  return `solution-${lab}`;
}

const copy = /[/\\]libraries[/\\]solution-([\w-]+)-[\da-f]{12}[/\\](?:.+[/\\]Exercise|exercise)(\.\w+)$/;

/** If a file is the copy of a solution, returns that solution's path relative to the labs folder. */
export function solutionCopiedTo(file: string): string | undefined {
  const [, lab, extension] = copy.exec(file) ?? [];
  return lab && `${lab}/solution${extension}`;
}
