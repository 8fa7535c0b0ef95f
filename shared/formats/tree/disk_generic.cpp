// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/tree/disk.h"
#include "shared/formats/tree/plain_writer.h"
#include "shared/os/file_status.h"
#include "shared/os/files.h"

#include <QDir>

// Uploaded files belong to root. Of the Unpacker's options, only the first two apply.
namespace qd::tree {
namespace {

Failure walk(Entry entry, const Visitor &visit, const std::string &skipped, bool isRoot)
{
    using enum os::FileStatus::Kind;
    const QString path = QString::fromStdString(entry.source);
    auto status = os::statusOf(path);
    if (isRoot && status && status->kind == Link)
        status = os::resolveLinks(path).and_then(qOverload<const QString &>(os::statusOf));
    if (!status)
        return isRoot || status.error().code != code::notFound ? failureOf(status) : Failure();
    entry.access.mode = status->kind == Link ? 0777 : os::modeForNode(path);
    entry.stamp = {status->size, status->modifiedNs};
    entry.type = status->kind == File ? Type::File : Type::Special;
    if (status->kind == Link) {
        entry.type = Type::Link;
        entry.stamp.size = std::ssize(linkTargetOf(entry).value_or(""));
    }
    if (status->kind != Directory)
        return visit(entry);
    auto names = os::namesInDirectory(path);
    if (!names)
        return failureOf(names);
    names->removeIf(
        [&](const QString &name) { return entry.source + '/' + name.toStdString() == skipped; });
    entry.type = Type::Directory;
    entry.stamp.size = names->size();
    Failure failure = visit(entry);
    for (auto name = names->cbegin(); name != names->cend() && !failure; ++name) {
        const std::string suffix = '/' + name->toStdString();
        failure = walk({{}, entry.path + suffix, entry.source + suffix}, visit, skipped, false);
    }
    return failure;
}

} // namespace

std::optional<Stamp> stampOf(const FileDescriptor &file)
{
    const auto status = os::statusOf(file.get());
    return status ? std::optional(Stamp{status->size, status->modifiedNs}) : std::nullopt;
}

Failure scan(
    const std::string &source, const std::string &path, const Visitor &visit,
    const std::string &skipped)
{
    return walk({{}, path, source}, visit, skipped, true);
}

FileDescriptor openSource(const Entry &entry)
{
    return openFile(QString::fromStdString(entry.source));
}

std::optional<std::string> linkTargetOf(const Entry &entry)
{
    const QFileInfo link(QString::fromStdString(entry.source));
    const QString target = link.isJunction() ? link.junctionTarget() : link.symLinkTarget();
    errno = EINVAL;
    if (target.isEmpty())
        return std::nullopt;
    return link.dir().relativeFilePath(target).toStdString();
}

Unpacker::Unpacker(Options options)
    : m_options(std::move(options))
{
    const QString destination = QString::fromStdString(m_options.destination);
    const bool isInside = QFileInfo(destination).isDir() && m_options.name != ".";
    const auto writer = std::make_shared<PlainWriter>(destination);
    m_decoder.onEntry = [this, writer, root = isInside ? "./" + m_options.name : "."](Entry entry) {
        m_skipped += entry.type == Type::Special;
        entry.path.replace(0, 1, root);
        return failureOf(writer->begin(entry));
    };
    m_decoder.onContent = [writer](std::string_view bytes, bool isLast) {
        return failureOf(writer->append(bytes, isLast));
    };
}

Unpacker::~Unpacker() = default;

} // namespace qd::tree
