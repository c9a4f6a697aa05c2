/*
 * A tool for valgrind that counts instructions, cold cache lines and system calls for each block of machine code.
 * callgrind is several times slower, and cannot charge native code to the JavaScript that has called it.
 */
#include "pub_tool_basics.h"
#include "pub_tool_aspacemgr.h"
#include "pub_tool_debuginfo.h"
#include "pub_tool_libcbase.h"
#include "pub_tool_libcprint.h"
#include "pub_tool_mallocfree.h"
#include "pub_tool_tooliface.h"
#include "pub_tool_transtab.h"
#include "pub_tool_vkiscnums.h"
#include "requests.h"

enum Event { INSTRUCTIONS, COLD_CODE, COLD_DATA, SYSCALLS, EVENTS };
/* An event counts twice: for the block that runs, and for its cause, the last block from V8 that ran on its thread. */
enum Tally { OWN, CAUSED_ON_MAIN, CAUSED_ON_OTHER, TALLIES };
static const HChar *tally_names[TALLIES] = { "own", "main", "other" };

enum { MAIN_THREAD = 1, MAX_THREADS = 512 };
enum { LINE_BITS = 6, CACHE_LINES = (512 * 1024) >> LINE_BITS, SLOT_BITS = 24 };

typedef struct Block {
  struct Block *next;
  Addr address;
  Bool is_generated;
  ULong counts[TALLIES][EVENTS];
} Block;

/* The cause of all that runs between a poll and the next JavaScript. */
static Block event_loop;
static Block *blocks = &event_loop, *causes[MAX_THREADS];
static ULong *own = event_loop.counts[OWN], *caused = event_loop.counts[CAUSED_ON_MAIN];
static ThreadId thread;
static Bool is_instrumented, is_in_row, is_main_paused, is_counting;
/* The number of lines loaded so far, and a hash table with that number at the last use of each line. */
static UInt loaded_lines = CACHE_LINES + 1, last_uses[1 << SLOT_BITS];

static inline void count(enum Event event, ULong amount) {
  own[event] += amount;
  caused[event] += amount;
}

static inline void charge_to(Block *cause) {
  causes[thread] = cause;
  caused = cause->counts[thread == MAIN_THREAD ? CAUSED_ON_MAIN : CAUSED_ON_OTHER];
}

/* A line is cold once a cache full of others has been loaded. Unlike in a real cache, its address does not matter. */
static inline void use_line(Addr line, enum Event miss) {
  UInt *last_use = &last_uses[(line + (line >> SLOT_BITS) * 2654435761u) & ((1 << SLOT_BITS) - 1)];
  if (loaded_lines - *last_use > CACHE_LINES) {
    loaded_lines++;
    count(miss, 1);
  }
  *last_use = loaded_lines;
}

static void on_data(Addr address) {
  if (is_counting) use_line(address >> LINE_BITS, COLD_DATA);
}

static void on_code(Block *block, UWord instructions, Addr first_line, Addr last_line) {
  if (!is_counting) return;
  own = block->counts[OWN];
  if (block->is_generated) charge_to(block);
  count(INSTRUCTIONS, instructions);
  for (Addr line = first_line; line <= last_line; line++) use_line(line, COLD_CODE);
}

/* valgrind runs one thread at a time. It calls this whenever one goes on, also after a request. */
static void on_thread(ThreadId id, ULong blocks_done) {
  thread = id;
  is_counting = is_in_row && !(id == MAIN_THREAD && is_main_paused);
  charge_to(causes[id] ? causes[id] : &event_loop);
}

static void on_syscall(ThreadId id, UInt number, UWord *args, UInt arg_count) {
  if (!is_counting) return;
  if (number == __NR_epoll_pwait) charge_to(&event_loop);
  count(SYSCALLS, 1);
}

/* Prints the lines that Attribution.ts reads, and resets the counts. */
static void print_row(void) {
  for (Block *block = blocks; block; block = block->next) {
    for (enum Tally tally = OWN; tally < TALLIES; tally++) {
      ULong *counts = block->counts[tally];
      if (counts[INSTRUCTIONS] == 0) continue;
      const HChar *symbol = "";
      Bool is_native = tally == OWN && !block->is_generated;
      if (is_native && !VG_(get_fnname)(VG_(current_DiEpoch)(), block->address, &symbol)) symbol = "?";
      VG_(printf)("%s\t%lu\t%llu\t%llu\t%llu\t%llu\t%s\n", tally_names[tally], block->address, counts[INSTRUCTIONS],
                  counts[COLD_CODE], counts[COLD_DATA], counts[SYSCALLS], symbol);
    }
    VG_(memset)(block->counts, 0, sizeof block->counts);
  }
  VG_(printf)("end of row\n");
}

static Bool on_request(ThreadId id, UWord *args, UWord *result) {
  if (args[0] != METER_REQUEST) return False;
  switch (args[1]) {
    case PAUSE_MAIN_THREAD:
    case RESUME_MAIN_THREAD:
      is_main_paused = args[1] == PAUSE_MAIN_THREAD;
      break;
    case EMPTY_CACHE:
      loaded_lines += CACHE_LINES + 1;
      break;
    case BEGIN_ROW:
      /* The start and the warm-up have run without counters, which is faster. */
      if (!is_instrumented) VG_(discard_translations_safely)(4096, ~0xfffUL, "meter");
      is_instrumented = is_in_row = True;
      break;
    case END_ROW:
      is_in_row = False;
      print_row();
  }
  return True;
}

#define ADD_CALL(out, function, args) addStmtToIRSB(out, IRStmt_Dirty(unsafeIRDirty_0_N(0, #function, function, args)))

/* Adds one call for all instructions from the statement `first` to the next exit. Returns the index of that exit. */
static int add_code_call(IRSB *out, IRSB *in, int first, Block *block) {
  Addr first_line = in->stmts[first]->Ist.IMark.addr >> LINE_BITS, last_line = first_line;
  int end = first, instructions = 0;
  for (; end < in->stmts_used && in->stmts[end]->tag != Ist_Exit; end++) {
    if (in->stmts[end]->tag != Ist_IMark) continue;
    instructions++;
    last_line = in->stmts[end]->Ist.IMark.addr >> LINE_BITS;
  }
  ADD_CALL(out, on_code, mkIRExprVec_4(mkIRExpr_HWord((HWord)block), mkIRExpr_HWord(instructions),
                                       mkIRExpr_HWord(first_line), mkIRExpr_HWord(last_line)));
  return end;
}

/* The address that a statement reads or writes, or NULL. */
static IRExpr *find_access(IRStmt *statement) {
  if (statement->tag == Ist_Store) return statement->Ist.Store.addr;
  Bool is_load = statement->tag == Ist_WrTmp && statement->Ist.WrTmp.data->tag == Iex_Load;
  return is_load ? statement->Ist.WrTmp.data->Iex.Load.addr : NULL;
}

static IRSB *instrument(VgCallbackClosure *place, IRSB *in, const VexGuestLayout *layout,
                        const VexGuestExtents *extents, const VexArchInfo *host, IRType guest_word, IRType host_word) {
  if (!is_instrumented) return in;
  Block *block = VG_(malloc)("meter", sizeof *block);
  *block = (Block){ blocks, place->readdr, VG_(am_find_nsegment)(place->readdr)->kind == SkAnonC };
  blocks = block;
  IRSB *out = deepCopyIRSBExceptStmts(in);
  for (int i = 0, counted_to = 0; i < in->stmts_used; i++) {
    IRStmt *statement = in->stmts[i];
    addStmtToIRSB(out, statement);
    if (statement->tag == Ist_IMark && i >= counted_to) counted_to = add_code_call(out, in, i, block);
    /* The statements before the first instruction are valgrind's own. */
    IRExpr *address = counted_to > 0 ? find_access(statement) : NULL;
    if (address) ADD_CALL(out, on_data, mkIRExprVec_1(address));
  }
  return out;
}

/* valgrind requires these three. */
static void after_options(void) {}
static void after_syscall(ThreadId id, UInt number, UWord *args, UInt arg_count, SysRes result) {}
static void after_exit(Int status) {}

static void register_tool(void) {
  VG_(details_name)("meter");
  VG_(details_description)("");
  VG_(details_copyright_author)("");
  VG_(details_bug_reports_to)("");
  VG_(details_avg_translation_sizeB)(400);
  VG_(basic_tool_funcs)(after_options, instrument, after_exit);
  VG_(needs_client_requests)(on_request);
  VG_(needs_syscall_wrapper)(on_syscall, after_syscall);
  VG_(track_start_client_code)(on_thread);
}
VG_DETERMINE_INTERFACE_VERSION(register_tool)
