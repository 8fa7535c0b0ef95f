// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/journal/mapped_file.h"

#include "shared/os/files.h"
#include <QFile>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <mutex>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::journal {

namespace {

constexpr mode_t kMode = 0640;

/// Memory that stands for files. The kernel says with SIGBUS that a page of a file cannot be had.
struct Guarded {
    std::atomic<quintptr> begin{0};
    std::atomic<quintptr> end{0};
    std::atomic<bool> isBroken{false};
};
std::array<Guarded, 16> guarded;
std::mutex guardedMutex;
quintptr pageBytes = 0;

/// In the place of the page comes an empty one, and the writing goes on. Nothing here that a signal
/// handler may not do.
void onLostPage(int signalNumber, siginfo_t *info, void *)
{
    const auto address = quintptr(info->si_addr);
    for (Guarded &one : guarded) {
        if (address < one.begin || address >= one.end)
            continue;
        one.isBroken = true;
        void *page = reinterpret_cast<void *>(address - address % pageBytes); // NOLINT
        if (mmap(
                page, pageBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED | MAP_ANONYMOUS,
                -1, 0) != MAP_FAILED)
            return;
    }
    signal(signalNumber, SIG_DFL); // of another's making: it comes again, and ends the process
}

int guard(const char *memory, quint64 bytes)
{
    const std::lock_guard lock(guardedMutex);
    if (pageBytes == 0) {
        pageBytes = quintptr(sysconf(_SC_PAGESIZE));
        struct sigaction action {};
        action.sa_sigaction = onLostPage;
        action.sa_flags = SA_SIGINFO | SA_NODEFER;
        sigaction(SIGBUS, &action, nullptr);
    }
    for (size_t i = 0; i < guarded.size(); ++i) {
        if (guarded.at(i).end != 0)
            continue;
        guarded.at(i).isBroken = false;
        guarded.at(i).begin = quintptr(memory);
        guarded.at(i).end = quintptr(memory) + bytes;
        return int(i);
    }
    return -1;
}

Error mappingError(const QString &what, int number)
{
    Error error = errnoError(what, number);
    if (number == ENOENT)
        error.code = code::notFound;
    return error;
}

} // namespace

MappedFile::~MappedFile()
{
    if (m_guard >= 0)
        guarded.at(size_t(m_guard)).end = 0;
    if (m_memory)
        munmap(m_memory, m_most);
    if (m_file >= 0)
        ::close(m_file);
}

Result<void> MappedFile::open(const QString &path, Mode mode, quint64 most)
{
    const int creating = mode == Mode::Create ? O_CREAT | O_EXCL : 0;
    m_file = ::open(QFile::encodeName(path).constData(), O_RDWR | O_CLOEXEC | creating, kMode);
    if (m_file < 0)
        return fail(mappingError(QStringLiteral("cannot open %1").arg(path), errno));
    if (flock(m_file, LOCK_EX | LOCK_NB) != 0)
        return fail(code::conflict, QStringLiteral("another process is writing to %1").arg(path));
    struct stat info {};
    if (fstat(m_file, &info) != 0 || !S_ISREG(info.st_mode))
        return fail(code::io, QStringLiteral("%1 is not a regular file").arg(path));
    m_size = quint64(info.st_size);
    m_most = std::max(most, m_size);
    void *memory = mmap(nullptr, m_most, PROT_READ | PROT_WRITE, MAP_SHARED, m_file, 0);
    if (memory == MAP_FAILED)
        return fail(mappingError(QStringLiteral("cannot map %1").arg(path), errno));
    m_memory = static_cast<char *>(memory);
    madvise(m_memory, m_most, MADV_DONTFORK); // a service that starts has no use for it
    madvise(m_memory, m_most, MADV_RANDOM);   // read-ahead would fill memory with the unused end
    m_guard = guard(m_memory, m_most);
    return {};
}

Result<void> MappedFile::grow(quint64 bytes)
{
    if (bytes <= m_size)
        return {};
    if (bytes > m_most)
        return fail(code::limit, QStringLiteral("the file is full"));
    if (const int error = posix_fallocate(m_file, off_t(m_size), off_t(bytes - m_size)))
        return fail(mappingError(QStringLiteral("cannot extend the file"), error));
    m_size = bytes;
    return {};
}

void MappedFile::cut(quint64 bytes)
{
    if (ftruncate(m_file, off_t(bytes)) == 0)
        m_size = bytes;
}

Result<void> MappedFile::sync()
{
    if (fsync(m_file) != 0)
        return fail(mappingError(QStringLiteral("cannot sync"), errno));
    return {};
}

void MappedFile::syncClosed(const QString &path)
{
    const int file = ::open(QFile::encodeName(path).constData(), O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return;
    (void)fsync(file);
    ::close(file);
}

void MappedFile::tellWatchers()
{
    (void)!ftruncate(m_file, off_t(m_size));
}

bool MappedFile::isBroken() const
{
    return m_guard >= 0 && guarded.at(size_t(m_guard)).isBroken;
}

} // namespace qd::journal
