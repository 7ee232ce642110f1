/* Shifts the clock of a dynamically linked Go program.
 *
 * Go bypasses the C library. When its runtime starts, it looks up the clock's functions in the vDSO: the ELF image
 * whose address is in the auxiliary vector (see vdso(7), and runtime/vdso_linux.go). A constructor runs earlier, so
 * it can put another image there. Go makes a system call for each function that the image lacks. */
#include "run_clock.h"

#include <dlfcn.h>
#include <elf.h>
#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifdef __x86_64__
#define GETTIME "__vdso_clock_gettime"
#else
#define GETTIME "__kernel_clock_gettime"
#endif
#define TIME_OF_DAY "__vdso_gettimeofday" /* Go uses it only on x86-64. */
#define NAMES "\0" GETTIME "\0" TIME_OF_DAY

#define AT(field) offsetof(struct image, field)
#define FUNCTION_NAMED(position) {.st_name = position, .st_info = ELF64_ST_INFO(STB_GLOBAL, STT_FUNC), .st_shndx = 1}

static struct image {
    Elf64_Ehdr header;
    Elf64_Phdr segments[2];
    Elf64_Dyn dynamic[5];
    Elf64_Sym symbols[3];
    struct {
        Elf64_Word bucket_count, symbol_count, first_symbol, next_symbol[3];
    } hash;
    Elf64_Verdef version;
    char names[sizeof NAMES];
} image = {
    .header = {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
               .e_type = ET_DYN,
               .e_phoff = AT(segments),
               .e_phentsize = sizeof(Elf64_Phdr),
               .e_phnum = 2},
    .segments = {{.p_type = PT_LOAD}, {.p_type = PT_DYNAMIC, .p_offset = AT(dynamic), .p_vaddr = AT(dynamic)}},
    .dynamic = {{DT_SYMTAB, {AT(symbols)}}, {DT_HASH, {AT(hash)}}, {DT_STRTAB, {AT(names)}}, {DT_VERDEF, {AT(version)}}},
    .symbols = {{0}, FUNCTION_NAMED(1), FUNCTION_NAMED(1 + sizeof GETTIME)},
    .hash = {.bucket_count = 1, .symbol_count = 3, .first_symbol = 1, .next_symbol = {0, 2, 0}},
    .version = {.vd_version = 1, .vd_flags = VER_FLG_BASE},
    .names = NAMES,
};

#define GRAIN 32767 /* Readings are noted rounded up, by less than the kernel's timer slack. */
#define PAGE_BITS 12
#define RECENT_STACKS 251

/* Notes each thread's last reading for go_waits.c. A thread of Go may lack thread-local storage, so its id costs a
 * system call. That is saved if the same stack has just noted the same time. */
static int read_clock_for_go(clockid_t clock, struct timespec *time)
{
    static _Atomic uint64_t recent[RECENT_STACKS];
    int result = read_clock(clock, time);
    if (!run || clock != CLOCK_MONOTONIC) return result;
    int64_t reading = nanoseconds_of(time) | GRAIN;
    uint64_t page = (uintptr_t)&result >> PAGE_BITS, mark = (uint64_t)reading ^ page;
    _Atomic uint64_t *slot = &recent[page % RECENT_STACKS];
    if (*slot == mark) return result;
    *slot = mark;
    run->go_readings[raw_system_call(SYS_gettid, 0, 0, 0, 0, 0, 0)] = reading;
    return result;
}

bool substitute_vdso(char **initial_environment)
{
    if (!initial_environment) return false;
    image.symbols[1].st_value = (uintptr_t)read_clock_for_go - (uintptr_t)&image;
    image.symbols[2].st_value = (uintptr_t)read_time_of_day - (uintptr_t)&image;
    char **end = initial_environment;
    while (*end) end++;
    for (Elf64_auxv_t *entry = (Elf64_auxv_t *)(end + 1); entry->a_type != AT_NULL; entry++) {
        if (entry->a_type == AT_SYSINFO_EHDR) {
            entry->a_un.a_val = (uintptr_t)&image;
            return true;
        }
    }
    return false;
}

static bool read_at(int file, void *buffer, size_t size, uint64_t position)
{
    return pread(file, buffer, size, (off_t)position) == (ssize_t)size;
}

static bool has_go_section(int file)
{
    static const char wanted[] = ".go.buildinfo";
    Elf64_Ehdr header;
    Elf64_Shdr names, section;
    char name[sizeof wanted];
    if (!read_at(file, &header, sizeof header, 0)) return false;
    if (!read_at(file, &names, sizeof names, header.e_shoff + header.e_shstrndx * sizeof names)) return false;
    for (size_t i = 0; i < header.e_shnum; i++) {
        if (read_at(file, &section, sizeof section, header.e_shoff + i * sizeof section) &&
            read_at(file, name, sizeof name, names.sh_offset + section.sh_name) &&
            memcmp(name, wanted, sizeof wanted) == 0)
            return true;
    }
    return false;
}

bool is_go_program(void)
{
    if (dlsym(RTLD_DEFAULT, "_cgo_topofstack")) return true; /* This also finds a Go library in a C program. */
    dlerror();
    int file = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    if (file < 0) return false;
    bool is_go = has_go_section(file);
    close(file);
    return is_go;
}
