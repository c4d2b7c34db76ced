/* The watchdog may unwind a thread between __executable_start and etext. In a static program, that
 * range must exclude the C library, and the helpers and stubs that it calls while holding a lock. */
SECTIONS
{
    .libc.text : { *libc.a:*(.text .text.*) *libgcc.a:*(.text .text.*) }
}
INSERT AFTER .text;

__executable_start = ADDR(.text);
etext = ADDR(.libc.text);
ASSERT(ABSOLUTE(main) < ABSOLUTE(etext) && ABSOLUTE(malloc) >= ABSOLUTE(etext),
       "the C library is not separated from the program's own code");
