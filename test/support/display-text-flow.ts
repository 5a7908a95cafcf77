/**
 * Finds code that bases a decision on display text. The analysis starts wherever one language of a `Text` is read, and
 * follows that string through expressions, variables, arrays, callbacks, the parameters of the project's functions and
 * the results of functions in the same file. It does not follow a string that is stored in an object's field.
 */
import { posix } from 'node:path';
import { parse } from '@babel/parser';
import * as t from '@babel/types';

export interface Decision {
  readonly file: string;
  readonly line: number;
  /** The name of the enclosing top-level declaration. */
  readonly owner: string;
  readonly code: string;
}

interface Site {
  readonly node: t.Node;
  readonly parent: Site | undefined;
  /** The field of the parent that contains the node. */
  readonly key: string;
  readonly module: Module;
}

interface Module {
  readonly file: string;
  readonly source: string;
  readonly sites: Map<t.Node, Site>;
  readonly identifiers: Map<string, Site[]>;
}

const mayReadText = /\.en\b|[{,] en\b|zh-cn|anguage(\(\))?\]|localize\(|\bt[.(]/;
const tests = /^(includes|startsWith|endsWith|test|split)$/;
const parsers = /^((last)?[iI]ndexOf|search|match(All)?|exec|Number|parse(Int|Float)?|RegExp|localeCompare)$/;
const lookups = /^(has|get|set|add)$/;
/** Array methods whose callback receives the elements. */
const iterations = /^(map|flatMap|filter|find(Last)?(Index)?|some|every|forEach|sort|toSorted)$/;
/** Methods whose result contains the text of their receiver or arguments. */
const copies =
  /^(slice|substring|at|charAt|trim\w*|pad\w+|to\w+Case|replace(All)?|join|concat|flat|filter|find|String|stringify)$/;
const wrappers = /^(TemplateLiteral|SpreadElement|(Conditional|Array|Await|TSAs|TSNonNull)Expression)$/;
/** Tables that are indexed by a language, but contain source code or facts about programming languages. */
const otherTables = /^(exerciseLanguages|projectLayouts|projectBuilders|entryPoints|syntaxes|ports|hunks)$/;

/** Returns the name of a variable, or the last name in a path such as `frame.language`. */
function nameOf(node: t.Node | null | undefined): string {
  if (t.isIdentifier(node)) return node.name;
  if (t.isPrivateName(node)) return node.id.name;
  return isMember(node) && !node.computed ? nameOf(node.property) : '';
}

const isMember = (node: t.Node | null | undefined): node is t.MemberExpression | t.OptionalMemberExpression =>
  t.isMemberExpression(node) || t.isOptionalMemberExpression(node);
const isCall = (node: t.Node | undefined): node is t.CallExpression | t.OptionalCallExpression | t.NewExpression =>
  t.isCallExpression(node) || t.isOptionalCallExpression(node) || t.isNewExpression(node);

function isLanguage(key: t.Node, computed: boolean): boolean {
  if (t.isStringLiteral(key)) return key.value === 'en' || key.value === 'zh-cn';
  return computed ? /^(display)?language$/i.test(nameOf(isCall(key) ? key.callee : key)) : nameOf(key) === 'en';
}

/** In the panels, `t` is the table of localized strings. */
const isPanelString = (node: t.Node): boolean =>
  isMember(node) && (nameOf(node.object) === 't' || isPanelString(node.object));

/** Returns whether an expression is a text in one language. */
function isText({ node, module }: Site): boolean {
  if (isCall(node)) return /^(localize|t)$/.test(nameOf(node.callee));
  if (!isMember(node)) return false;
  if (module.file.startsWith('webview/') && isPanelString(node)) return true;
  return isLanguage(node.property, node.computed) && !otherTables.test(nameOf(node.object));
}

/** Returns whether an expression produces a text on the spot, as `describe(point).en` does. */
const isComputed = (node: t.Node): boolean => isCall(isMember(node) ? node.object : node);

/** A comparison with one of these tests only whether there is a text, or how long it is. */
const isMeasure = (node: t.Node): boolean =>
  t.isStringLiteral(node, { value: '' }) ||
  t.isNumericLiteral(node) ||
  t.isNullLiteral(node) ||
  nameOf(node) === 'undefined';

/** Returns whether a pattern looks only for punctuation and white space. */
function isPunctuation(node: t.Node | null | undefined): boolean {
  if (t.isRegExpLiteral(node)) return !/[\p{L}\p{N}]/u.test(node.pattern.replace(/\\[nrs]/g, ''));
  return t.isStringLiteral(node) && /^[\p{P}\s]*$/u.test(node.value);
}

function parseModule(file: string, source: string): Module {
  const module: Module = { file, source, sites: new Map(), identifiers: new Map() };
  const visit = (node: t.Node, parent: Site | undefined, key: string): void => {
    const site = { node, parent, key, module };
    module.sites.set(node, site);
    if (node.type === 'Identifier') {
      const others = module.identifiers.get(node.name);
      if (others) others.push(site);
      else module.identifiers.set(node.name, [site]);
    }
    for (const field of t.VISITOR_KEYS[node.type] ?? []) {
      const value: t.Node | (t.Node | null)[] | null | undefined = Reflect.get(node, field);
      if (!Array.isArray(value)) value && visit(value, site, field);
      else for (const child of value) if (child) visit(child, site, field);
    }
  };
  visit(parse(source, { sourceType: 'module', plugins: ['typescript'], attachComment: false }).program, undefined, '');
  return module;
}

/** Returns the identifier that declares a variable. */
function declarationOf(site: Site, name: string): Site | undefined {
  for (let scope: Site | undefined = site; scope; scope = scope.parent) {
    const { node } = scope;
    const declarations = t.isFunction(node)
      ? node.params
      : t.isBlock(node)
        ? node.body
        : t.isForXStatement(node)
          ? [node.left]
          : [];
    for (const one of declarations) {
      const found = t.isExpressionStatement(one) ? undefined : t.getOuterBindingIdentifiers(one)[name];
      if (found) return site.module.sites.get(found);
    }
  }
  return undefined;
}

function referencesTo(site: Site, name: string): Site[] {
  const declaration = declarationOf(site, name);
  return (site.module.identifiers.get(name) ?? []).filter(
    (one) =>
      one.parent &&
      t.isReferenced(one.node, one.parent.node, one.parent.parent?.node) &&
      declarationOf(one, name) === declaration,
  );
}

function enclosing(site: Site | undefined, matches: (site: Site) => boolean): Site | undefined {
  return !site || matches(site) ? site : enclosing(site.parent, matches);
}

/** @param sources the source code of each file, by its path */
export function decisionsOnText(sources: ReadonlyMap<string, string>): Decision[] {
  const modules = new Map<string, Module>();
  const moduleOf = (file: string): Module => {
    const module = modules.get(file) ?? parseModule(file, sources.get(file) ?? '');
    modules.set(file, module);
    return module;
  };
  const decisions = new Set<Site>();
  const comparisons = new Map<t.BinaryExpression, Site>();
  const followed = new Set<Site | undefined>();
  const child = (site: Site, node: t.Node | null | undefined): Site | undefined =>
    node ? site.module.sites.get(node) : undefined;

  /** Returns the function that an expression denotes, if it is in the project. */
  function functionOf(site: Site | undefined): Site | undefined {
    if (!site || t.isFunction(site.node)) return site;
    const { node, module } = site;
    if (isMember(node) && t.isThisExpression(node.object))
      return [...module.sites.values()].find((one) => t.isMethod(one.node) && nameOf(one.node.key) === nameOf(node));
    const declared = t.isIdentifier(node) ? declarationOf(site, node.name) : undefined;
    return definitionOf(declared);
  }

  function definitionOf(identifier: Site | undefined): Site | undefined {
    const owner = identifier?.parent;
    if (!owner) return undefined;
    if (t.isVariableDeclarator(owner.node)) return functionOf(child(owner, owner.node.init));
    if (!t.isImportSpecifier(owner.node) || !t.isImportDeclaration(owner.parent?.node))
      return identifier.key === 'id' ? functionOf(owner) : undefined;
    const file = posix.join(posix.dirname(owner.module.file), owner.parent.node.source.value);
    const [program] = moduleOf(file).sites.values();
    return program && definitionOf(declarationOf(program, nameOf(owner.node.imported)));
  }

  /** Follows the variables that receive a text. */
  function assign(site: Site, target: t.Node | null | undefined, isArgument: boolean): void {
    for (const name of target ? Object.keys(t.getBindingIdentifiers(target)) : [])
      for (const reference of referencesTo(site, name)) follow(reference, isArgument);
  }

  function pass(callee: Site | undefined, position: number, isArgument: boolean): void {
    if (!callee || !t.isFunction(callee.node)) return;
    const { params } = callee.node;
    assign(callee, params[position] ?? params.find((one) => t.isRestElement(one)), isArgument);
  }

  function followResult(site: Site, isArgument: boolean): void {
    const callee = enclosing(site, ({ node }) => t.isFunction(node));
    const owner = callee?.parent;
    if (!callee || !owner) return;
    const name = t.isFunctionDeclaration(callee.node)
      ? callee.node.id
      : t.isVariableDeclarator(owner.node)
        ? owner.node.id
        : null;
    // A function that only returns its argument returns text to some callers, which `followCall` handles.
    const uses = !name ? [callee] : isArgument ? [] : referencesTo(owner, nameOf(name));
    for (const { key, parent } of uses) {
      if (!parent || !isCall(parent.node)) continue;
      const method = nameOf(parent.node.callee);
      if (key === 'callee' || /^(map|flatMap|from)$/.test(method)) follow(parent, isArgument);
      else if (method === 'groupBy' && name) decisions.add(parent);
    }
  }

  /** @param position the position of the text among the arguments, or -1 if it is the receiver */
  function followCall(call: Site, position: number, isArgument: boolean): void {
    if (!isCall(call.node)) return;
    const { callee, arguments: args } = call.node;
    const name = nameOf(callee);
    const target = position < 0 ? undefined : functionOf(child(call, callee));
    if (target && t.isFunction(target.node)) {
      pass(target, position, true);
      if (t.isTSTypeAnnotation(target.node.returnType) && t.isTSStringKeyword(target.node.returnType.typeAnnotation))
        follow(call, isArgument);
    } else if (tests.test(name)) {
      if (!isPunctuation(name === 'test' && isMember(callee) ? callee.object : args[0])) decisions.add(call);
      else if (name === 'split') follow(call, isArgument);
    } else if (parsers.test(name) || (position === 0 && lookups.test(name))) decisions.add(call);
    else if (name === 'push' && isMember(callee) && position >= 0) assign(call, callee.object, isArgument);
    else {
      if (position < 0 && iterations.test(name)) pass(functionOf(child(call, args[0])), 0, isArgument);
      // A dialog returns the title of the chosen button.
      if (copies.test(name) || (position > 0 && /^show\w+Message$/.test(name))) follow(call, isArgument);
    }
  }

  /** @param isArgument whether the text reached this function as an argument */
  function follow(site: Site, isArgument: boolean): void {
    const { parent, key } = site;
    if (!parent || followed.has(site)) return;
    followed.add(site);
    const { node } = parent;
    if (isMember(node)) {
      if (key === 'property') {
        if (parent.key !== 'left' || !t.isAssignmentExpression(parent.parent?.node)) decisions.add(parent);
      } else if (parent.key === 'callee' && parent.parent) followCall(parent.parent, -1, isArgument);
      else if (nameOf(node) !== 'length') follow(parent, isArgument);
    } else if (isCall(node)) {
      if (key === 'callee') follow(parent, isArgument);
      else followCall(parent, (node.arguments as t.Node[]).indexOf(site.node), isArgument);
    } else if (t.isBinaryExpression(node)) {
      if (node.operator === '+') follow(parent, isArgument);
      else if (/^([!=]==?|in)$/.test(node.operator) && !isMeasure(node.left) && !isMeasure(node.right))
        comparisons.set(node, parent);
    } else if (t.isSwitchStatement(node) || t.isSwitchCase(node)) decisions.add(parent);
    else if (t.isVariableDeclarator(node)) assign(parent, node.id, isArgument);
    else if (t.isAssignmentExpression(node) || t.isAssignmentPattern(node) || t.isForOfStatement(node))
      assign(parent, node.left, isArgument);
    else if (t.isReturnStatement(node) || t.isArrowFunctionExpression(node)) followResult(parent, isArgument);
    else if (
      t.isArrayExpression(node) &&
      t.isVariableDeclarator(parent.parent?.node) &&
      t.isArrayPattern(parent.parent.node.id)
    )
      assign(parent, parent.parent.node.id.elements[(node.elements as t.Node[]).indexOf(site.node)], isArgument);
    else if (
      t.isLogicalExpression(node)
        ? key === 'right' || node.operator !== '&&'
        : key !== 'test' && wrappers.test(node.type)
    )
      follow(parent, isArgument);
  }

  for (const [file, source] of sources) {
    if (!mayReadText.test(source)) continue;
    for (const site of moduleOf(file).sites.values()) {
      const { node, parent } = site;
      if (isText(site)) follow(site, false);
      else if (t.isObjectProperty(node) && t.isObjectPattern(parent?.node) && isLanguage(node.key, node.computed))
        assign(site, node.value, false);
    }
  }
  // Two existing texts may be compared in order to drop a repetition.
  for (const [{ left, right }, site] of comparisons) {
    const areTexts = [left, right].every((one) => followed.has(child(site, one)) && !isPanelString(one));
    if (!areTexts || (isComputed(left) && isComputed(right))) decisions.add(site);
  }
  return [...decisions].map(describeDecision);
}

function describeDecision(site: Site): Decision {
  const { node, module } = site;
  const statement = enclosing(site, ({ parent }) => t.isProgram(parent?.node))?.node ?? node;
  const [owner = ''] = Object.keys(t.getOuterBindingIdentifiers(statement));
  const [code = ''] = module.source.slice(node.start ?? 0, node.end ?? 0).split('\n');
  return { file: module.file, line: node.loc?.start.line ?? 0, owner, code };
}
