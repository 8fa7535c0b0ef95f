// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/file_descriptor.h"

#include <cstdint>
#include <functional>
#include <string>
#include <sys/stat.h>
#include <vector>

/// A tree of files as a stream: for each entry a Header, its path and its content, then an End.
/// Unlike tar, an entry says which file it may replace. Without Qt, because it runs in containers.
namespace qd::tree {

inline constexpr int64_t kMaxPathBytes = 4095; ///< also of a link's target

struct [[nodiscard]] Failure {
    std::string message = {}; ///< empty after a success

    explicit operator bool() const { return !message.empty(); }
};

/// One version of a file. The default stands for no file.
struct Stamp {
    int64_t size = -1; ///< of a directory, the number of its entries
    int64_t modifiedNs = 0;

    bool operator==(const Stamp &) const = default;
};
inline constexpr Stamp kAnyStamp{-2, 0};
Stamp stampOf(const struct stat &about);

struct Access {
    int64_t mode = 0;
    int64_t user = 0;
    int64_t group = 0;

    bool operator==(const Access &) const = default;
};

enum class Type : int64_t {
    End = 0x7164'0100,
    File,
    Directory,
    Link,
    Special,
    Removal,
    NewAccess,
    /// Links the file that has this path below the destination into the tree's root. An older
    /// receiver rejects it.
    HardLink,
};

struct Header {
    Type type = Type::End;
    Access access = {};
    Stamp stamp = {};
    Stamp replaces = kAnyStamp;
};

struct Entry : Header {
    std::string path = {};   ///< "." or "./a/b"
    std::string source = {}; ///< on the sender's disk; not sent

    bool hasContent() const { return type == Type::File || type == Type::Link; }
};

using Visitor = std::function<Failure(const Entry &)>;

/// Visits `source` as `path`, then all below it except `skipped`. Follows only `source` if a link.
Failure scan(
    const std::string &source, const std::string &path, const Visitor &visit,
    const std::string &skipped = {});
/// Without the content.
std::string encode(const Entry &entry);

class Packer {
public:
    /// With `isStrict`, a file that has changed since the scan is a failure.
    Packer(std::vector<Entry> entries, bool isStrict);
    /// Sets the next piece of the stream, which is empty at its end.
    Failure next(std::string &piece);

private:
    Failure begin(Entry &entry, std::string &piece);

    std::vector<Entry> m_entries;
    bool m_isStrict;
    size_t m_begun = 0;
    FileDescriptor m_file;
    int64_t m_remaining = 0;
};

/// Reads a stream that is not trusted.
struct Decoder {
    Visitor onEntry;
    /// Called at least once for a file or link. Empty for a listing, which has no content.
    std::function<Failure(std::string_view bytes, bool isLast)> onContent = {};
    bool hasEnded = false;
    std::string buffer = {};
    int64_t remaining = 0;

    Failure feed(std::string_view bytes);
};

/// Writes a stream to the disk. It follows no link below the destination, and gives a file its name
/// only once it is complete and synced, unless that name is a mount point.
class Unpacker {
public:
    struct Options {
        std::string destination; ///< becomes the tree's root, unless it is a directory
        std::string name;        ///< of the root in that directory; "." for the directory itself
        bool keepsOwners = false;
        bool ownsDestination = false; ///< locks it, and keeps the unfinished file there
        bool waitsForLock = true;
    };

    explicit Unpacker(Options options);
    Unpacker(const Unpacker &) = delete;
    ~Unpacker();
    Failure feed(std::string_view bytes) { return m_decoder.feed(bytes); }
    bool hasEnded() const { return m_decoder.hasEnded; }
    /// Sockets, pipes and devices are not created.
    int64_t skipped() const { return m_skipped; }

private:
    Failure openDestination();
    Failure openParent();
    Failure begin(const Entry &entry);
    Failure append(std::string_view bytes, bool isLast);
    Failure checkReplaced() const;
    Failure install();
    bool setAccess(const FileDescriptor &file) const;
    void discard() const;
    int staging() const { return (m_options.ownsDestination ? m_base : m_parent).get(); }

    Options m_options;
    Decoder m_decoder;
    Entry m_entry;
    FileDescriptor m_base;
    FileDescriptor m_parent;
    FileDescriptor m_file;
    std::string m_partial = ".qd-partial";
    std::string m_name;
    std::string m_target;
    bool m_isInPlace = false;
    int64_t m_skipped = 0;
};

} // namespace qd::tree
