const stacks = new WeakMap();

async function unwind(stack) {
  const errors = [];
  for (const step of stack.reverse()) {
    try {
      await step();
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

/** Like `t.after`, but runs the steps in reverse order, and runs all of them even if one fails. */
export function defer(t, step) {
  if (!stacks.has(t)) {
    stacks.set(t, []);
    t.after(() => unwind(stacks.get(t)));
  }
  stacks.get(t).push(step);
}
