/** Settings for a plain UI. Without a GPU, rounded corners and shadows account for most of the rendering cost. */
export const plain = {
  'workbench.experimental.modernUI': false,
  'workbench.shadows': false,
  'workbench.reduceTransparency': 'on',
  'workbench.layoutControl.enabled': false,
  'workbench.localHistory.enabled': false,
  'workbench.commandPalette.experimental.enableNaturalLanguageSearch': false,
  'window.commandCenter': false,
  'breadcrumbs.enabled': false,
  'editor.experimental.asyncTokenization': false,
  'editor.folding': false,
  'editor.links': false,
  'editor.colorDecorators': false,
};
