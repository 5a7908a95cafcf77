/** The URI scheme for the manual, the guides and the files that they link to. */
export const manualScheme = 'distributed-lab-manual';
