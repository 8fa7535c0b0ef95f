// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/tree/disk.h"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

namespace qd::tree {
namespace {

constexpr int64_t kSecondNs = 1'000'000'000;
constexpr int kOpenFlags = O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;

Failure walk(Entry entry, const Visitor &visit, const std::string &skipped, bool isRoot)
{
    struct stat about {};
    if (fstatat(AT_FDCWD, entry.source.c_str(), &about, isRoot ? 0 : AT_SYMLINK_NOFOLLOW) != 0)
        return check(errno == ENOENT && !isRoot, "read", entry.source);
    entry.access = {about.st_mode & ALLPERMS, about.st_uid, about.st_gid};
    entry.stamp = stampOf(about);
    entry.type = S_ISREG(about.st_mode)   ? Type::File
                 : S_ISLNK(about.st_mode) ? Type::Link
                                          : Type::Special;
    if (!S_ISDIR(about.st_mode))
        return visit(entry);
    DIR *const directory = opendir(entry.source.c_str());
    if (!directory)
        return check(errno == ENOENT, "read", entry.source);
    std::vector<std::string> names;
    for (errno = 0; const dirent *each = readdir(directory); errno = 0) {
        const std::string name = std::string("/") + each->d_name;
        if (name != "/." && name != "/.." && entry.source + name != skipped)
            names.push_back(name);
    }
    Failure failure = check(errno == 0, "read", entry.source);
    closedir(directory);
    std::ranges::sort(names);
    entry.type = Type::Directory;
    entry.stamp.size = std::ssize(names);
    if (!failure)
        failure = visit(entry);
    for (auto name = names.begin(); name != names.end() && !failure; ++name)
        failure = walk({{}, entry.path + *name, entry.source + *name}, visit, skipped, false);
    return failure;
}

} // namespace

std::optional<Stamp> stampOf(const FileDescriptor &file)
{
    struct stat about {};
    return fstat(file.get(), &about) == 0 ? std::optional(stampOf(about)) : std::nullopt;
}

Stamp stampOf(const struct stat &about)
{
    const auto seconds = std::clamp<int64_t>(about.st_mtim.tv_sec, 0, INT64_MAX / kSecondNs - 1);
    return {about.st_size, seconds * kSecondNs + about.st_mtim.tv_nsec};
}

Failure scan(
    const std::string &source, const std::string &path, const Visitor &visit,
    const std::string &skipped)
{
    return walk({{}, path, source}, visit, skipped, true);
}

FileDescriptor openSource(const Entry &entry)
{
    return FileDescriptor(open(entry.source.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
}

std::optional<std::string> linkTargetOf(const Entry &entry)
{
    std::string target(kMaxPathBytes, '\0');
    const ssize_t size = readlink(entry.source.c_str(), target.data(), target.size());
    return size < 0 ? std::nullopt : std::optional(target.substr(0, size_t(size)));
}

Unpacker::Unpacker(Options options)
    : m_options(std::move(options))
    , m_decoder{std::bind_front(&Unpacker::begin, this), std::bind_front(&Unpacker::append, this)}
{
    if (!m_options.ownsDestination)
        m_partial += std::to_string(std::chrono::system_clock::now().time_since_epoch().count());
}

Unpacker::~Unpacker()
{
    discard();
}

void Unpacker::discard() const
{
    if (unlinkat(staging(), m_partial.c_str(), 0) != 0 && errno == EISDIR)
        unlinkat(staging(), m_partial.c_str(), AT_REMOVEDIR);
}

Failure Unpacker::openDestination()
{
    std::string path = m_options.destination;
    while (m_entry.type == Type::Directory && path.size() > 1 && path.ends_with('/'))
        path.pop_back();
    m_base = FileDescriptor(open(path.c_str(), O_DIRECTORY | O_CLOEXEC));
    if (!m_base.isValid() && (errno == ENOENT || errno == ENOTDIR)) {
        const size_t name = path.rfind('/') + 1;
        m_options.name = path.substr(name);
        path.replace(name, std::string::npos, ".");
        m_base = FileDescriptor(open(path.c_str(), O_DIRECTORY | O_CLOEXEC));
    }
    const int lock = LOCK_EX | (m_options.waitsForLock ? 0 : LOCK_NB);
    if (!m_base.isValid() || (m_options.ownsDestination && flock(m_base.get(), lock) != 0)) {
        Failure failure = check(false, "write to", m_options.destination);
        m_base.reset(); // the unfinished file belongs to the lock's holder
        return failure;
    }
    discard();
    return {};
}

Failure Unpacker::openParent()
{
    m_name = m_entry.path = m_options.name + m_entry.path.substr(1);
    m_parent = FileDescriptor(fcntl(m_base.get(), F_DUPFD_CLOEXEC, 0));
    if (!m_parent.isValid())
        return check(false, "open the directory of", m_entry.path);
    for (size_t end = 0; (end = m_name.find('/')) != std::string::npos; m_name.erase(0, end + 1)) {
        const std::string name = m_name.substr(0, end);
        if (mkdirat(m_parent.get(), name.c_str(), 0755) != 0 && errno != EEXIST)
            return check(false, "create the directory of", m_entry.path);
        FileDescriptor inner(openat(m_parent.get(), name.c_str(), O_DIRECTORY | kOpenFlags));
        if (!inner.isValid())
            return check(false, "open the directory of", m_entry.path);
        m_parent = std::move(inner);
    }
    return {};
}

bool Unpacker::setAccess(const FileDescriptor &file) const
{
    const auto [mode, user, group] = m_entry.access;
    if (!file.isValid() ||
        (m_options.keepsOwners && fchown(file.get(), uid_t(user), gid_t(group)) != 0))
        return false;
    const int needed = m_entry.type == Type::Directory && geteuid() != 0 ? S_IRWXU : 0;
    const int allowed = m_options.keepsOwners ? ALLPERMS : ACCESSPERMS | S_ISVTX;
    return fchmod(file.get(), mode_t((mode & allowed) | needed)) == 0;
}

Failure Unpacker::begin(const Entry &entry)
{
    m_entry = entry;
    if (auto failure = m_base.isValid() ? Failure() : openDestination())
        return failure;
    if (entry.type == Type::End)
        return check(!m_options.ownsDestination || syncfs(m_base.get()) == 0, "sync", "the files");
    if (entry.type >= Type::Removal && !m_options.ownsDestination)
        return {"Invalid stream of files"};
    if (auto failure = openParent())
        return failure;
    const int parent = m_parent.get();
    const char *const name = m_name.c_str();
    struct statx old {};
    const bool exists = statx(parent, name, AT_SYMLINK_NOFOLLOW, STATX_TYPE, &old) == 0;
    m_isInPlace = entry.type == Type::File && (old.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
    switch (entry.type) {
    case Type::File:
        m_file = FileDescriptor(
            m_isInPlace ? openat(parent, name, O_WRONLY | O_TRUNC | kOpenFlags)
                        : openat(
                              staging(), m_partial.c_str(),
                              O_WRONLY | O_CREAT | O_EXCL | kOpenFlags, 0600));
        return check(m_file.isValid(), "write", m_entry.path);
    case Type::Directory:
        if (exists && S_ISDIR(old.stx_mode))
            return {};
        if (mkdirat(staging(), m_partial.c_str(), 0700) != 0 ||
            !setAccess(FileDescriptor(openat(staging(), m_partial.c_str(), kOpenFlags))))
            return check(false, "create", m_entry.path);
        return install();
    case Type::Removal:
        if (auto failure = checkReplaced())
            return failure;
        return check(
            unlinkat(parent, name, S_ISDIR(old.stx_mode) ? AT_REMOVEDIR : 0) == 0, "remove",
            m_entry.path);
    case Type::NewAccess:
        return check(
            setAccess(FileDescriptor(openat(parent, name, kOpenFlags))), "change", m_entry.path);
    case Type::HardLink:
        return check(
            linkat(m_base.get(), entry.path.c_str(), parent, name, 0) == 0, "link", m_entry.path);
    default:
        m_skipped += entry.type == Type::Special;
        m_target.clear();
        return {};
    }
}

Failure Unpacker::append(std::string_view bytes, bool isLast)
{
    const bool isLink = m_entry.type == Type::Link;
    if (isLink)
        m_target += std::exchange(bytes, {});
    for (ssize_t size = 0; !bytes.empty(); bytes.remove_prefix(size_t(size))) {
        if ((size = write(m_file.get(), bytes.data(), bytes.size())) < 0)
            return check(false, "write", m_entry.path);
    }
    if (!isLast)
        return {};
    const int64_t ns = m_entry.stamp.modifiedNs;
    const timespec times[] = {{0, UTIME_NOW}, {ns / kSecondNs, ns % kSecondNs}};
    if (m_isInPlace) // only its owner can set the time
        return check(futimens(m_file.get(), times) == 0 || errno == EPERM, "write", m_entry.path);
    const char *const partial = m_partial.c_str();
    const auto user = uid_t(m_options.keepsOwners ? m_entry.access.user : -1);
    const auto group = gid_t(m_options.keepsOwners ? m_entry.access.group : -1);
    const bool isComplete =
        isLink
            ? symlinkat(m_target.c_str(), staging(), partial) == 0 &&
                  fchownat(staging(), partial, user, group, AT_SYMLINK_NOFOLLOW) == 0 &&
                  utimensat(staging(), partial, times, AT_SYMLINK_NOFOLLOW) == 0
            : setAccess(m_file) && futimens(m_file.get(), times) == 0 && fsync(m_file.get()) == 0;
    return isComplete ? install() : check(false, "write", m_entry.path);
}

Failure Unpacker::checkReplaced() const
{
    struct stat old {};
    const bool exists = fstatat(m_parent.get(), m_name.c_str(), &old, AT_SYMLINK_NOFOLLOW) == 0;
    if (m_entry.replaces == kAnyStamp || m_entry.replaces == (exists ? stampOf(old) : Stamp()))
        return {};
    return {m_entry.path + " was changed in the cluster during the upload"};
}

Failure Unpacker::install()
{
    m_file.reset();
    if (auto failure = checkReplaced())
        return failure;
    const auto move = [this](unsigned flags) {
        return renameat2(staging(), m_partial.c_str(), m_parent.get(), m_name.c_str(), flags) == 0;
    };
    const bool isMoved = move(m_entry.replaces == Stamp() ? RENAME_NOREPLACE : 0);
    return check(
        isMoved || (errno == EINVAL && move(0)), "write", m_entry.path); // NFS has no flags
}

} // namespace qd::tree
