/** Reads the exported declarations and doc comments of TypeScript modules through the compiler API. */
import * as ts from 'typescript/unstable/ast';
import { API, type Project } from 'typescript/unstable/sync';

export interface Doc {
  readonly description: string;
  /** Block tags such as `@returns`. `parameter` is set only for `@param`. */
  readonly tags: readonly { readonly tag: string; readonly parameter: string | undefined; readonly text: string }[];
}

export interface Declaration {
  /** The declaration on one line, without its body or members. */
  readonly signature: string;
  readonly isType: boolean;
  readonly doc: Doc;
  /** The public members of a class or interface. */
  readonly members: readonly Declaration[];
}

export interface Module {
  readonly file: string;
  readonly header: Doc;
  readonly exports: readonly Declaration[];
}

/**
 * Reads the declarations in `files`, which must belong to the TypeScript project defined by `tsconfig`. All paths are
 * absolute.
 * @throws Error if a file is not part of the project or has an unsupported kind of export.
 */
export function readModules(tsconfig: string, files: readonly string[]): Module[] {
  const api = new API();
  try {
    const [project] = api.updateSnapshot({ openProjects: [tsconfig] }).getProjects();
    return files.map((file) => {
      const source = project?.program.getSourceFile(file);
      if (!project || !source)
        throw new Error(`${file} is not part of ${tsconfig}. Export it from an included module.`);
      const exported = source.statements.filter((node) => node.getText().startsWith('export '));
      return {
        file,
        header: docOf(source.statements[0]?.jsDoc?.[0]),
        exports: exported.map((node) => declarationOf(node, project)),
      };
    });
  } finally {
    api.close();
  }
}

function declarationOf(node: ts.Node, project: Project): Declaration {
  const members: readonly ts.Node[] =
    ts.isClassDeclaration(node) || ts.isInterfaceDeclaration(node) ? node.members : [];
  // A comment at the very start of the file is the module's header.
  const comment = node.jsDoc?.findLast(({ pos }) => pos > 0);
  return {
    signature: signatureOf(node, project),
    isType: ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node),
    doc: docOf(comment),
    members: members.filter(isPublic).map((member) => declarationOf(member, project)),
  };
}

function isPublic(member: ts.Node): boolean {
  return !member.forEachChild((child) => ts.isPrivateIdentifier(child) || child.kind === ts.SyntaxKind.PrivateKeyword);
}

function docOf(comment: ts.Node | undefined): Doc {
  if (!comment || !ts.isJSDoc(comment)) return { description: '', tags: [] };
  return {
    description: ts.getTextOfJSDocComment(comment.comment) ?? '',
    tags: Array.from(comment.tags ?? [], (tag) => ({
      tag: tag.tagName.text,
      parameter: ts.isJSDocParameterTag(tag) ? tag.name.getText() : undefined,
      text: ts.getTextOfJSDocComment(tag.comment) ?? '',
    })),
  };
}

function signatureOf(node: ts.Node, project: Project): string {
  if (ts.isVariableStatement(node)) {
    return `const ${node.declarationList.declarations.map((variable) => typedName(variable, project)).join(', ')}`;
  }
  if (ts.isPropertyDeclaration(node) || ts.isGetAccessorDeclaration(node)) return typedName(node, project);
  if (ts.isClassDeclaration(node) || ts.isInterfaceDeclaration(node)) {
    const heritage = node.heritageClauses?.map((clause) => ` ${clause.getText()}`).join('') ?? '';
    return `${ts.isClassDeclaration(node) ? 'class' : 'interface'} ${genericName(node)}${heritage}`;
  }
  if (ts.isFunctionDeclaration(node) || ts.isMethodDeclaration(node) || ts.isConstructorDeclaration(node)) {
    const parameters = node.parameters.map((parameter) => parameterOf(parameter, project)).join(', ');
    if (ts.isConstructorDeclaration(node)) return `constructor(${parameters})`;
    const prefix = node.modifierFlags & ts.ModifierFlags.Static ? 'static ' : '';
    return `${prefix}${genericName(node)}(${parameters})${node.type ? `: ${print(node.type, project)}` : ''}`;
  }
  if (ts.isTypeAliasDeclaration(node)) return `type ${genericName(node)} = ${print(node.type, project)}`;
  if (ts.isInterfaceDeclaration(node.parent)) return print(node, project);
  throw new Error(`Cannot document '${node.getText()}'. Add this kind of declaration to module-declarations.ts.`);
}

function genericName({ name, typeParameters }: { name?: ts.Node; typeParameters?: readonly ts.Node[] }): string {
  const generics = typeParameters?.map((parameter) => parameter.getText()).join(', ');
  return `${name?.getText()}${generics ? `<${generics}>` : ''}`;
}

function parameterOf(parameter: ts.ParameterDeclaration, project: Project): string {
  const { name, dotDotDotToken, questionToken, initializer } = parameter;
  const type = typeOf(parameter, project);
  // Name a destructured parameter after its type if possible: `options` for `LockOptions`.
  const label = ts.isIdentifier(name)
    ? name.text
    : (/^\w*([A-Z][a-z]+)(?:$| &)/.exec(type)?.[1]?.toLowerCase() ?? bindingsOf(name));
  return `${dotDotDotToken ? '...' : ''}${label}${questionToken || initializer ? '?' : ''}: ${type}`;
}

/** Formats a destructuring pattern without its default values. */
function bindingsOf(pattern: ts.BindingPattern): string {
  const names = pattern.elements.map(({ propertyName, name }) => (propertyName ?? name)?.getText()).join(', ');
  return ts.isObjectBindingPattern(pattern) ? `{ ${names} }` : `[${names}]`;
}

type Typed = { readonly name: ts.Node; readonly type?: ts.Node };

function typedName(node: Typed, project: Project): string {
  return `${node.name.getText()}: ${typeOf(node, project)}`;
}

/** Returns the declared or inferred type. Inferred literals are widened, so a SQL constant is just a `string`. */
function typeOf({ name, type }: Typed, project: Project): string {
  if (type) return print(type, project);
  const { checker } = project;
  const inferred = checker.getTypeAtLocation(name);
  return inferred ? checker.typeToString(checker.getBaseTypeOfLiteralType(inferred) ?? inferred) : 'unknown';
}

/** Prints a node on one line, omitting comments and the `readonly` modifiers of properties. */
function print(node: ts.Node, { emitter }: Project): string {
  return emitter
    .printNode(node)
    .replace(/\s+/g, ' ')
    .replace(/readonly (?=\w+\??:)|;(?= \}| ?$)/g, '')
    .trim();
}
