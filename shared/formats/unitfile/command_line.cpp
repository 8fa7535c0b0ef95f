// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/command_line.h"

#include "shared/base/invalid.h"
#include "shared/formats/unitfile/command_warning.h"
#include "shared/formats/unitfile/words.h"

namespace qd::unitfile {

namespace {

/// Whether `text` begins with `token` as a word of its own.
bool startsWithWord(QByteArrayView text, QByteArrayView token)
{
    return text.startsWith(token) &&
           (text.size() == token.size() || isWordSeparator(text[token.size()]));
}

/// Takes the prefixes off a command's first word.
QString takePrefixes(const QString &word, Command &command)
{
    qsizetype at = 0;
    for (; at < word.size(); ++at) {
        const QChar c = word[at];
        const bool privileges = command.fullyPrivileged || command.noSetuid || command.ambient;
        if (c == u'-' && !command.ignoreFailure)
            command.ignoreFailure = true;
        else if (c == u'@' && !command.ownArgv0)
            command.ownArgv0 = true;
        else if (c == u':' && !command.noVariables)
            command.noVariables = true;
        else if (c == u'+' && !privileges)
            command.fullyPrivileged = true;
        else if (c == u'!' && !privileges)
            command.noSetuid = true;
        else if (c == u'!' && command.noSetuid) {
            command.noSetuid = false;
            command.ambient = true;
        } else
            break;
    }
    return word.mid(at);
}

QString simplifiedPath(const QString &path)
{
    if (!path.startsWith(u'/'))
        return path;
    QStringList parts = path.split(u'/', Qt::SkipEmptyParts);
    parts.removeAll(QStringLiteral("."));
    return u'/' + parts.join(u'/');
}

Result<void> checkPath(const QString &path, const QString &value)
{
    if (path.isEmpty())
        return invalid(QStringLiteral("Empty path in command line: %1").arg(value));
    for (const QChar c : path) {
        if (c.unicode() < 32 || c.unicode() == 127)
            return invalid(
                QStringLiteral("Executable name contains special characters: %1").arg(path));
    }
    if (path.endsWith(u'/'))
        return invalid(QStringLiteral("Executable path specifies a directory: %1").arg(path));
    if (!path.startsWith(u'/') &&
        (path.contains(u'/') || path == u"." || path == u".." || path.size() > 255))
        return invalid(
            QStringLiteral("Neither a valid executable name nor an absolute path: %1").arg(path));
    return {};
}

/// Reads one command off the front. `more` tells whether a separator followed it. The prefixes are
/// in `command` even after an error.
Result<void> readCommand(
    const QByteArray &first, WordReader &reader, const QString &value, const Expand &expand,
    Command &command, bool &more)
{
    const auto path = expand(takePrefixes(QString::fromUtf8(first), command));
    if (!path)
        return fail(path.error());
    if (const auto checked = checkPath(*path, value); !checked)
        return checked;
    if (!command.ownArgv0)
        command.argv.append(*path);
    while (!reader.atEnd()) {
        if (startsWithWord(reader.rest(), ";")) {
            reader.skip(1);
            more = true;
            break;
        }
        if (startsWithWord(reader.rest(), "\\;")) {
            reader.skip(2);
            command.argv.append(QStringLiteral(";"));
            continue;
        }
        const auto word = reader.next();
        if (!word)
            return fail(word.error());
        const auto expanded = expand(QString::fromUtf8(**word));
        if (!expanded)
            return fail(expanded.error());
        command.argv.append(*expanded);
    }
    if (command.argv.isEmpty() || command.argv.first().isEmpty())
        return invalid(QStringLiteral("Empty executable name or zeroeth argument: %1").arg(value));
    command.path = simplifiedPath(*path);
    return {};
}

/// For a first word that cannot be read because of its quoting.
bool hasDashPrefix(QByteArrayView text)
{
    Command command;
    takePrefixes(QString::fromUtf8(text).trimmed().remove(u'"').remove(u'\''), command);
    return command.ignoreFailure;
}

struct CommandList {
    QList<Command> commands;
    QString warning;
};

/// As in systemd, an error in a command with `-` drops the rest of the line. Any other error
/// refuses the unit.
Result<CommandList> readCommands(const QString &value, const Expand &expand)
{
    CommandList out;
    const auto dropRest = [&](const Error &error) {
        // Some messages end with the offending text already.
        out.warning = QStringLiteral("%1, ignoring: %2")
                          .arg(error.message.section(QStringLiteral(": "), 0, 0), value);
        return out;
    };
    WordReader reader(value.toUtf8(), WordReader::Lenient);
    for (;;) {
        const QByteArrayView rest = reader.rest();
        const auto first = reader.next();
        if (!first && hasDashPrefix(rest))
            return dropRest(first.error());
        if (!first)
            return fail(first.error());
        if (!*first)
            return out;
        if (**first == ";")
            continue;
        bool more = false;
        Command command;
        const auto read = readCommand(**first, reader, value, expand, command, more);
        if (!read && command.ignoreFailure)
            return dropRest(read.error());
        if (!read)
            return fail(read.error());
        out.commands.append(command);
        if (!more)
            return out;
    }
}

QString replaceBraced(const QString &word, const QMap<QString, QString> &environment)
{
    QString out;
    for (qsizetype i = 0; i < word.size(); ++i) {
        if (word[i] != u'$' || i + 1 >= word.size()) {
            out += word[i];
            continue;
        }
        if (word[i + 1] == u'$') {
            out += u'$';
            ++i;
        } else if (word[i + 1] == u'{') {
            const qsizetype end = word.indexOf(u'}', i);
            if (end < 0)
                return out + word.mid(i);
            out += environment.value(word.mid(i + 2, end - i - 2));
            i = end;
        } else {
            out += u'$';
        }
    }
    return out;
}

} // namespace

QStringList Command::flagNames() const
{
    QStringList out;
    if (ignoreFailure)
        out.append(QStringLiteral("ignore-failure"));
    if (fullyPrivileged)
        out.append(QStringLiteral("privileged"));
    if (noSetuid)
        out.append(QStringLiteral("no-setuid"));
    if (ambient)
        out.append(QStringLiteral("ambient"));
    if (noVariables)
        out.append(QStringLiteral("no-env-expand"));
    return out;
}

Result<QList<Command>> parseCommands(const QString &value, const Expand &expand)
{
    return readCommands(value, expand).map([](const CommandList &list) { return list.commands; });
}

QString droppedCommandWarning(const QString &value, const Expand &expand)
{
    const auto list = readCommands(value, expand);
    return list ? list->warning : QString();
}

QStringList expandArguments(const QStringList &argv, const QMap<QString, QString> &environment)
{
    QStringList out;
    for (const QString &word : argv) {
        const bool alone = word.size() > 1 && word[0] == u'$' && word[1] != u'{' && word[1] != u'$';
        if (!alone) {
            out.append(replaceBraced(word, environment));
            continue;
        }
        const auto value = environment.find(word.mid(1));
        if (value == environment.end())
            continue;
        const auto words = splitWords(*value, WordReader::Relaxed);
        if (words)
            out.append(*words);
    }
    return out;
}

} // namespace qd::unitfile
