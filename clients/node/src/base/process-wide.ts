// State that all copies of the package in a process share. A server such as Next bundles the
// package several times, and a hot reload evaluates it again.

/** Returns the process's value of this name. Another release may read it, so only add to it. */
export function processWide<T>(name: string, create: () => T): T {
  const key = Symbol.for(`postrider.${name}`);
  if (!Reflect.has(process, key)) Reflect.defineProperty(process, key, { value: create() });

  return Reflect.get(process, key);
}
