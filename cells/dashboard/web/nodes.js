// The nodes of the mesh, as mesh.js last saw them.

/** @type {Map<string, import("./mesh.js").MeshNode>} */
export const nodes = new Map();

// A command would start the cell that it asks, so the page asks only cells that run.
export const runs = (/** @type {string} */ cell, anywhere = false) =>
  [...nodes.values()].some((node) => (anywhere || node.here) && node.cells[cell]);
