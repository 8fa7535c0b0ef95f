// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/tree/tree.h"

#include "shared/formats/tree/disk.h"

#include <algorithm>
#include <bit>
#include <cstring>

namespace qd::tree {
namespace {

constexpr int64_t kPieceBytes = 128 << 10;

struct Frame {
    Header header;
    int64_t pathBytes = 0;
};
static_assert(sizeof(Frame) == 72 && std::endian::native == std::endian::little);

bool isValid(const Entry &entry)
{
    const std::string path = entry.path + '/';
    const auto has = [&path](auto part) { return path.find(part) != std::string::npos; };
    return entry.type > Type::End && entry.type <= Type::HardLink && entry.stamp.size >= 0 &&
           (entry.type != Type::Link || entry.stamp.size <= kMaxPathBytes) &&
           path.starts_with("./") && !has("/../") && !has("/./") && !has("//") && !has('\0');
}

} // namespace

std::string encode(const Entry &entry)
{
    const Frame frame{entry, std::ssize(entry.path)};
    return std::string(reinterpret_cast<const char *>(&frame), sizeof frame) + entry.path;
}

Packer::Packer(std::vector<Entry> entries, bool isStrict)
    : m_entries(std::move(entries))
    , m_isStrict(isStrict)
{
    m_entries.emplace_back();
}

Failure Packer::begin(Entry &entry, std::string &piece)
{
    std::string target;
    if (entry.type == Type::Link) {
        const auto found = linkTargetOf(entry);
        if (!found)
            return check(false, "read", entry.source);
        target = *found;
        entry.stamp.size = std::ssize(target);
    } else if (entry.type == Type::File) {
        m_file = openSource(entry);
        const auto stamp = m_file.isValid() ? stampOf(m_file) : std::nullopt;
        if (!stamp)
            return check(false, "read", entry.source);
        if (!m_isStrict)
            entry.stamp = *stamp;
        m_remaining = entry.stamp.size;
    }
    piece += encode(entry) + target;
    return {};
}

Failure Packer::next(std::string &piece)
{
    piece.clear();
    while (m_remaining == 0 && m_begun < m_entries.size() && std::ssize(piece) < kPieceBytes) {
        if (auto failure = begin(m_entries[m_begun++], piece))
            return failure;
    }
    if (m_remaining == 0)
        return {};
    const Entry &entry = m_entries[m_begun - 1];
    std::string bytes(size_t(std::min(m_remaining, kPieceBytes)), '\0');
    const ssize_t size = read(m_file.get(), bytes.data(), bytes.size());
    const auto stamp = size < 0 ? std::nullopt : stampOf(m_file);
    if (!stamp)
        return check(false, "read", entry.source);
    if (size == 0 || (m_isStrict && stamp != entry.stamp))
        return {entry.source + " changed while it was read; stop the program that writes it"};
    m_remaining -= size;
    piece.append(bytes, 0, size_t(size));
    return {};
}

Failure Decoder::feed(std::string_view bytes)
{
    std::string_view rest = buffer += bytes;
    Failure failure;
    while (!failure && rest.size() >= (remaining > 0 ? 1 : sizeof(Frame))) {
        if (remaining > 0) {
            const std::string_view part = rest.substr(0, size_t(remaining));
            rest.remove_prefix(part.size());
            remaining -= std::ssize(part);
            failure = onContent(part, remaining == 0);
            continue;
        }
        Frame frame;
        memcpy(static_cast<void *>(&frame), rest.data(), sizeof frame);
        if (hasEnded || frame.pathBytes < 0 || frame.pathBytes > kMaxPathBytes)
            return {"Invalid stream of files"};
        const Entry entry{
            frame.header, std::string(rest.substr(sizeof frame, size_t(frame.pathBytes)))};
        if (std::ssize(entry.path) < frame.pathBytes)
            break;
        rest.remove_prefix(sizeof frame + entry.path.size());
        hasEnded = entry.type == Type::End;
        failure = hasEnded || isValid(entry) ? onEntry(entry) : Failure{"Invalid stream of files"};
        if (!failure && onContent && entry.hasContent() && (remaining = entry.stamp.size) == 0)
            failure = onContent({}, true);
    }
    buffer.erase(0, buffer.size() - rest.size());
    return failure;
}

} // namespace qd::tree
