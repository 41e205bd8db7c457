/** Work with files that several parts of the program need. */
@NullMarked
package dev.keelraft.example.files;

import org.jspecify.annotations.NullMarked;
