/* The node's own files in its state directory, beside the folders of its cells. */
#pragma once

#define OWN_FOLDER ".node"
/* The node's name, and a newline. */
#define OWN_NAME OWN_FOLDER "/name"
/* These two are here only if cell-up(1) has chosen this place for the settings. */
#define OWN_CONF      OWN_FOLDER "/node.conf"
#define OWN_MANIFESTS OWN_FOLDER "/manifests"
/* `cell init --server` lets the line `server = ADDRESS` found a mesh, once. */
#define OWN_FOUND OWN_FOLDER "/found"
