// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/files/remote_files.h"

#include "shared/base/invalid.h"
#include "shared/formats/tree/tar_files.h"
#include "shared/os/files.h"
#include "shared/os/paths.h"
#include "shared/os/process_io.h"
#include "shared/os/system.h"

#include <QRegularExpression>
#include <QTemporaryDir>
#include <QTemporaryFile>

namespace qd::files {
namespace {

constexpr int kExitNameTaken = 73;
constexpr qint64 kPieceBytes = 128 << 10;

struct Script {
    const char *tools;
    const char *text;
};

// A name has no slash, so "/\n" ends a record. printf adds a record for each directory.
constexpr Script kList{"stat", R"(cd "$1" || exit
[ -r . ] || { echo Permission denied >&2; exit 1; }
stat -c '%A %s %Y %n/' ./. ./.* ./*; [ $? -lt 2 ] && printf '%s\n' ./.*/ ./*/)"};
constexpr Script kReadFile{
    "cat", R"([ -f "$1" ] && exec cat "$1"; echo No such regular file >&2; exit 1)"};
constexpr Script kReadDirectory{"tar", R"(cd "$1" && exec tar -cf - .)"};
// Arguments: directory, name, "replace" or "keep", and the archive's size. Without a size, it only
// checks. `head` ends the input, because older API servers cannot close it.
constexpr Script kWrite{"tar head mkdir cp mv rm", R"(cd "$1" || exit
if [ "$3" = keep ] && { [ -e "./$2" ] || [ -L "./$2" ]; }; then exit 73; fi
t=.qd-upload.$$; mkdir $t || exit; trap 'rm -rf $t' EXIT; trap 'exit 1' HUP TERM PIPE
[ "$4" ] || exit 0
head -c "$4" | tar -xof - -C $t || exit
if [ -d "./$2" ]; then cp -af "$t/$2" .; else mv -f "$t/$2" .; fi)"};

Task<> runScript(Runner run, Script script, RemoteCommand command)
{
    const QString check = "for t in %1; do command -v $t >/dev/null || "
                          "{ echo \"The container's image has no $t\" >&2; exit 1; }; done\n";
    command.arguments =
        QStringList{"sh", "-c", check.arg(script.tools) + script.text, "sh"} + command.arguments;
    const auto ended = co_await run(command);
    if (ended && ended->exitCode == kExitNameTaken)
        co_return fail(code::conflict, QStringLiteral("The name is taken"));
    const auto result = os::checkExit(ended);
    // Docker reports a missing program on standard output, with the status 126 or 127.
    const bool didNotStart =
        ended && (ended->exitCode == 127 || (ended->exitCode == 126 && ended->errors.isEmpty()));
    if (!result && (didNotStart || result.error().text().contains("executable file not found")))
        co_return fail(code::unsupported, QStringLiteral("The container's image has no sh"));
    co_return result;
}

Result<QString> moveToFreeName(const QString &from, const QString &wanted)
{
    QString path = wanted;
    for (int number = 1; QFileInfo::exists(path) || QFileInfo(path).isSymLink(); ++number)
        path = wanted + u'.' + QString::number(number);
    // This waits for a virus scanner that has a file in the directory open.
    if (os::kHasWindowsFiles && QFileInfo(from).isDir())
        return renamePath(from, path).map([&path] { return path; });
    if (QFile file(from); !file.rename(path)) // never replaces
        return fail(code::io, path + ": " + file.errorString());
    return path;
}

} // namespace

Result<QList<Entry>> parseListing(const QByteArray &text)
{
    static const QRegularExpression record(
        QStringLiteral(R"(\G(?:(\S{10}) (\d+) (-?\d+) )?\./([^/\0]+)/\n)"));
    const QString listing = QString::fromUtf8(text);
    QMultiMap<QString, Entry> found; // names that are not UTF-8 may look the same
    qsizetype end = 0;
    for (const QRegularExpressionMatch &match : record.globalMatch(listing)) {
        const QStringList part = match.capturedTexts();
        const Entry entry{
            part[4], part[1], part[2].toLongLong(), part[3].toLongLong(), part[1].startsWith(u'd')};
        if (!entry.mode.isEmpty())
            found.insert(entry.name, entry);
        else if (found.value(entry.name).mode.startsWith(u'l'))
            found.find(entry.name)->isDirectory = true;
        end = match.capturedEnd();
    }
    found.remove("..");
    if (end != listing.size() || found.remove(".") == 0)
        return fail(code::corrupt, QStringLiteral("Unexpected output from the container's stat"));
    QList<Entry> entries = found.values();
    std::ranges::stable_sort(entries, std::greater(), &Entry::isDirectory);
    return entries;
}

Task<QList<Entry>> list(Runner run, QString directory)
{
    QByteArray text;
    RemoteCommand command{QStringList(directory)};
    command.output = [&text](const QByteArray &bytes) {
        text += bytes;
        return require(text.size() <= kMaxListingBytes, "The directory has too many entries");
    };
    QD_CO_TRY(co_await runScript(run, kList, command));
    co_return parseListing(text);
}

Task<QString> download(Runner run, Copy copy, bool isDirectory)
{
    const Sender send = [run = std::move(run), isDirectory, path = copy.source](const auto &sink) {
        return runScript(run, isDirectory ? kReadDirectory : kReadFile, {QStringList(path), sink});
    };
    return receive(send, std::move(copy), [isDirectory] {
        return isDirectory ? std::optional(0) : std::nullopt;
    });
}

Task<QString> receive(Sender send, Copy copy, std::function<std::optional<int>()> stripComponents)
{
    const QString name = copy.source.section(u'/', -1);
    QD_CO_TRY(require(!name.isEmpty() && name != "." && name != "..", "The path has no name"));
    const QTemporaryDir staging(copy.directory + "/.qd-download-XXXXXX");
    if (!staging.isValid())
        co_return fail(code::io, copy.directory + ": " + staging.errorString());
    const QString data = staging.filePath("data");
    QD_CO_TRY(appendToFile(data, ""));
    auto sending = send([&, size = qint64(0)](const QByteArray &bytes) mutable {
        copy.progress(size += bytes.size());
        return appendToFile(data, bytes);
    });
    QD_CO_TRY(co_await sending);
    const std::optional<int> strip = stripComponents();
    const QString item = strip ? staging.filePath("tree") : data;
    if (strip)
        QD_CO_TRY(co_await tree::unpackTar(data, item, *strip));
    co_return moveToFreeName(item, QDir(copy.directory).filePath(os::localFileName(name)));
}

Task<QString> upload(Runner run, Copy copy, bool replace)
{
    const QFileInfo source(QDir::cleanPath(copy.source));
    const QString name = source.fileName();
    QD_CO_TRY(require(!name.isEmpty(), "The path has no name"));
    QD_CO_TRY(require(source.isFile() || source.isDir(), "No such regular file or directory"));
    RemoteCommand command{QStringList{copy.directory, name, replace ? "replace" : "keep"}};
    command.output = [](const QByteArray &) { return Result<void>(); };
    QD_CO_TRY(co_await runScript(run, kWrite, command));
    QTemporaryFile archive;
    if (!archive.open())
        co_return fail(code::io, QDir::tempPath() + ": " + archive.errorString());
    QD_CO_TRY(co_await tree::packTar(source.filePath(), archive.fileName()));
    command.arguments.append(QString::number(archive.size()));
    command.input = [&, sent = qint64(0)]() mutable {
        auto piece = readRange(archive.fileName(), sent, kPieceBytes);
        copy.progress(sent += piece ? piece->size() : 0);
        return piece;
    };
    QD_CO_TRY(co_await runScript(run, kWrite, command));
    co_return os::joinPath(copy.directory, name);
}

} // namespace qd::files
