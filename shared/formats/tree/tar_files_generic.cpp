// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/tree/tar_files.h"

#include "shared/async/file_worker.h"
#include "shared/base/invalid.h"
#include "shared/formats/tree/disk.h"
#include "shared/formats/tree/plain_writer.h"
#include "shared/formats/tree/tar.h"
#include "shared/os/files.h"

#include <QFileInfo>

namespace qd::tree {
namespace {

Result<void> pack(const QString &source, const QString &archive, const CancelFlag &isCancelled)
{
    const FileDescriptor file = openFile(archive, O_WRONLY | O_CREAT | O_TRUNC);
    if (!file.isValid())
        return systemError(u"Cannot write", archive);
    std::vector<Entry> entries;
    const std::string root = "./" + QFileInfo(source).fileName().toStdString();
    Failure failure = scan(source.toStdString(), root, [&](const Entry &entry) {
        entries.push_back(entry);
        return Failure{isCancelled ? "Cancelled" : ""};
    });
    Packer packer(std::move(entries), true);
    Decoder encoder = tarEncoder([&](std::string_view bytes) {
        return check(writeAll(file.get(), QByteArrayView(bytes)), "write", archive.toStdString());
    });
    for (std::string piece; !failure && !encoder.hasEnded && !isCancelled;) {
        failure = packer.next(piece);
        if (!failure)
            failure = encoder.feed(piece);
    }
    return failure ? fail(code::io, QString::fromStdString(failure.message)) : Result<void>();
}

Result<void>
unpack(const QString &archive, const QString &directory, int strip, const CancelFlag &isCancelled)
{
    QD_TRY(makeSubdirectory(directory));
    QFile file(archive);
    if (!file.open(QFile::ReadOnly))
        return fail(code::io, "Cannot read " + archive + ": " + file.errorString());
    const auto stripped = [strip](const std::string &path) {
        QByteArrayList names = QByteArray::fromStdString(path).split('/');
        names.removeAll("");
        return names.mid(strip).join('/').toStdString();
    };
    PlainWriter writer(directory);
    TarVisitor visitor;
    visitor.onEntry = [&](Entry entry) -> Result<void> {
        if (entry.type == Type::Special)
            return invalid("Cannot copy the special file " + QString::fromStdString(entry.path));
        entry.path = stripped(entry.path);
        return writer.begin(entry);
    };
    visitor.onContent = [&](std::string_view bytes, bool isLast) {
        return isCancelled ? fail(code::cancelled, "Cancelled") : writer.append(bytes, isLast);
    };
    visitor.onHardLink = [&](const std::string &target, const std::string &path) {
        return writer.copy(stripped(target), stripped(path));
    };
    return readTar(file, visitor);
}

} // namespace

Task<> packTar(QString source, QString archive)
{
    return onWorker<void>(std::bind_front(pack, source, archive));
}

Task<> unpackTar(QString archive, QString directory, int stripComponents)
{
    return onWorker<void>(std::bind_front(unpack, archive, directory, stripComponents));
}

} // namespace qd::tree
