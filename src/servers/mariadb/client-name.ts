/** Identifies a lab client to MariaDB, which has no connection names. */

/** Returns a statement that sets the variable from which a lab's triggers learn which client changed a row. */
export const setClientName = (name: string): string =>
  `SET @distributed_lab_client = '${name.replace(/['\\]/g, '$&$&')}'`;

/** Returns the comment that starts each of a client's statements. The observer uses it to attribute lock waits. */
export const clientTag = (name: string): string => `/* ${name} */ `;

/** Matches a {@link clientTag} and captures the name. */
export const clientTagPattern = /^\/\* (\S+) \*\/ ?/;
