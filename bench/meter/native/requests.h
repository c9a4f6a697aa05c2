/* What clock.c, in the measured process, asks of counter.c, in valgrind. */
#define METER_REQUEST 0x4d540000

/* measured.ts repeats the numbers of BEGIN_ROW and END_ROW. */
enum Request { PAUSE_MAIN_THREAD = 0, BEGIN_ROW = 1, END_ROW = 2, EMPTY_CACHE = 3, RESUME_MAIN_THREAD = 4 };
