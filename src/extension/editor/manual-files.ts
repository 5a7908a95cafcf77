/**
 * Serves the manual and the guides as a read-only file system. With a content provider, the Markdown preview could not
 * load images or follow a link to a heading on another page.
 */
import * as vscode from 'vscode';
import { manualScheme } from '../../common/course/manual-scheme.ts';
import { readManualFile } from '../../course/documents/read-manual.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { withAnchors } from './guide-anchors.ts';

export function manualUri(path: string): vscode.Uri {
  return vscode.Uri.from({ scheme: manualScheme, path });
}

export function registerManualFiles(dist: string): vscode.Disposable {
  const readFile = async (uri: vscode.Uri): Promise<Uint8Array> => {
    const content = await readManualFile(dist, uri.path, displayLanguage()).catch(() => {
      throw vscode.FileSystemError.FileNotFound(uri);
    });
    return uri.path.endsWith('.md') ? Buffer.from(withAnchors(content.toString())) : content;
  };
  const refuse = (uri: vscode.Uri): never => {
    throw vscode.FileSystemError.NoPermissions(uri);
  };
  const neverChanges = (): vscode.Disposable => vscode.Disposable.from();
  const provider: vscode.FileSystemProvider = {
    readFile,
    stat: async (uri) => ({ type: vscode.FileType.File, ctime: 0, mtime: 0, size: (await readFile(uri)).length }),
    readDirectory: () => [],
    onDidChangeFile: neverChanges,
    watch: neverChanges,
    createDirectory: refuse,
    writeFile: refuse,
    delete: refuse,
    rename: refuse,
  };
  return vscode.workspace.registerFileSystemProvider(manualScheme, provider, {
    isCaseSensitive: true,
    isReadonly: true,
  });
}
