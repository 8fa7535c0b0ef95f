// SPDX-License-Identifier: GPL-3.0-or-later
#include "script_library.h"

#include "console/models/common/preferences.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QFile>
#include <QRegularExpression>

namespace qd::models {
namespace {

constexpr int kSettleMs = 200; // editors save in several steps

const QString kExamplePrefix = QStringLiteral("examples/");
const QString kScriptResources = QStringLiteral(":/quarterdeck/");

QString libraryDirectory()
{
    const QString parent = Preferences::instance().directory();
    return parent.isEmpty() ? QString() : QDir(parent).absoluteFilePath(QStringLiteral("scripts"));
}

QStringList scriptNamesIn(const QString &directory)
{
    if (directory.isEmpty())
        return {};
    QStringList names = QDir(directory).entryList(
        {"*.js", "*.mjs", "*.ts"}, QDir::Files, QDir::Name | QDir::IgnoreCase);
    names.removeIf([](const QString &name) { return name.endsWith(u".d.ts"); });
    return names;
}

/// The summary is the first sentence of the leading comment, and the usage the arguments of a
/// `qdctl run` line in it.
QVariantMap libraryEntry(const QString &key)
{
    static const QRegularExpression header(R"(\A(?:// SPDX.*\n)?((?://.*\n){0,20}))");
    static const QRegularExpression usage(R"(qdctl run \S+ +(.*))");
    static const QRegularExpression registers(R"(\bregister(Action|Alert|View)\b)");
    const QString text = ScriptFile::read(ScriptLibrary::pathOf(key)).value_or(ScriptFile()).text;
    const QString comment = header.match(text).captured(1);
    const QString prose = QString(u'\n' + comment).replace(u"\n//"_qs, u" "_qs).simplified();
    return {
        {"key", key},
        {"name", key.section(u'/', -1)},
        {"example", key.startsWith(kExamplePrefix)},
        {"extension", text.contains(registers)},
        {"summary", prose.section(u". "_qs, 0, 0)},
        {"usage", usage.match(comment).captured(1)}};
}

} // namespace

Result<ScriptFile> ScriptFile::read(const QString &path)
{
    Result<QByteArray> bytes;
    if (QFile resource(path); path.startsWith(u':') && resource.open(QIODevice::ReadOnly))
        bytes = resource.readAll();
    else if (QFileInfo::exists(path) && !QFileInfo(path).isFile()) // a pipe would block the window
        return invalid(ScriptLibrary::tr("%1 is not a regular file").arg(path));
    else
        bytes = readFileBytes(path, kMaxBytes);
    QD_TRY_ASSIGN(text, bytes ? decodeText(*bytes) : bytes);
    if (const int line = firstNonUtf8Line(*text); line > 0)
        return invalid(
            ScriptLibrary::tr("Line %1 is not valid UTF-8; convert the file to UTF-8").arg(line));
    return ScriptFile{
        QString::fromUtf8(*text), sha256Hex(*bytes), bytes->startsWith("\xEF\xBB\xBF"),
        bytes->contains("\r\n")};
}

ScriptLibrary::ScriptLibrary(QObject *parent)
    : QObject(parent)
    , m_settle([this] { refresh(); }, kSettleMs)
{
}

QString ScriptLibrary::pathOf(const QString &key)
{
    if (key.startsWith(kExamplePrefix))
        return kScriptResources + key;
    const QString directory = libraryDirectory();
    return directory.isEmpty() || key.contains(u'/') ? QString() : directory + u'/' + key;
}

QString ScriptLibrary::importDirectoryOf(const QString &key)
{
    return key.startsWith(kExamplePrefix) ? QString() : libraryDirectory();
}

void ScriptLibrary::refresh()
{
    const QString directory = libraryDirectory();
    const QStringList names = scriptNamesIn(directory);
    QVariantList entries;
    QStringList watched{directory};
    for (const QString &name : names.mid(0, kMaxScripts)) {
        entries.append(libraryEntry(name));
        watched.append(pathOf(name));
    }
    for (const QString &name : scriptNamesIn(kScriptResources + kExamplePrefix))
        entries.append(libraryEntry(kExamplePrefix + name));
    if (!directory.isEmpty() && QFileInfo::exists(directory)) {
        m_watcher = std::make_unique<QFileSystemWatcher>(watched);
        const auto settle = [this] { m_settle.start(); };
        connect(m_watcher.get(), &QFileSystemWatcher::directoryChanged, this, settle);
        connect(m_watcher.get(), &QFileSystemWatcher::fileChanged, this, settle);
    }
    const int omitted = int(qMax<qsizetype>(0, names.size() - kMaxScripts));
    if (entries != m_entries || omitted != m_omitted) {
        m_entries = entries;
        m_omitted = omitted;
        Q_EMIT changed();
    }
    Q_EMIT refreshed();
}

QUrl ScriptLibrary::makeDirectory()
{
    const QString directory = libraryDirectory();
    if (directory.isEmpty() || !QDir().mkpath(directory))
        return {};
    refresh();
    return QUrl::fromLocalFile(directory);
}

QString ScriptLibrary::typings() const
{
    return ScriptFile::read(kScriptResources + u"quarterdeck.d.ts"_qs).value_or(ScriptFile()).text;
}

} // namespace qd::models
