/** Starts real nodes for the tests of all modules. It is not released. */
package io.github.sessnode.testing;
