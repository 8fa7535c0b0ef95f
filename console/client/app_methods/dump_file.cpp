// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/dump_file.h"

#include "shared/base/invalid.h"

#include <QByteArrayList>
#include <QRegularExpression>

namespace qd::applications {
namespace {

constexpr qsizetype kDumpTitleBytes = 300;

/// pg_dumpall drops and creates each role, which fails for the one that loads it. Instead, a role
/// that exists stays as it is, and so keeps the password that the application has. It also drops
/// template databases, which PostgreSQL refuses, and marks them as templates again later.
QByteArray loadableGlobalsOf(const QByteArray &globals)
{
    const QByteArray drop("DROP DATABASE IF EXISTS ");
    QByteArrayList lines = globals.split('\n');
    for (qsizetype at = 0; at + 1 < lines.size(); ++at) {
        if (lines[at].startsWith("DROP ROLE ")) {
            lines[at].clear();
        } else if (lines[at].startsWith(drop) && lines[at].trimmed().endsWith(';')) {
            const QByteArray name = lines[at].mid(drop.size()).trimmed().chopped(1);
            lines[at].prepend(
                "DO $template$ BEGIN ALTER DATABASE " + name +
                " IS_TEMPLATE false; EXCEPTION WHEN invalid_catalog_name THEN NULL; END "
                "$template$; ");
        } else if (
            lines[at].startsWith("CREATE ROLE ") && lines[at + 1].startsWith("ALTER ROLE ")) {
            lines[at].prepend("DO $role$ BEGIN ");
            lines[at + 1].append(" EXCEPTION WHEN duplicate_object THEN NULL; END $role$;");
        }
    }
    return lines.join('\n');
}

/// With GTIDs, which MySQL 9.5 turns on, a dump lists its server's transactions. That server, and
/// its copy, refuse the list, because they have run them.
QByteArray withoutGtids(QByteArray head)
{
    const qsizetype start = head.indexOf("\nSET @@GLOBAL.GTID_PURGED=");
    const qsizetype end = start < 0 ? -1 : head.indexOf(';', start);
    return end < 0 ? head : head.remove(start + 1, end - start);
}

QRegularExpression sqlPattern(const char *pattern)
{
    return QRegularExpression(
        QRegularExpression::anchoredPattern(QLatin1String(pattern)),
        QRegularExpression::CaseInsensitiveOption);
}

bool isSql(const QRegularExpression &pattern, QByteArrayView text)
{
    return pattern.match(QString::fromLatin1(text).simplified()).hasMatch();
}

/// The length of the name at the start of `text`, which ends at any character of `stops` too.
qsizetype sqlNameLength(QByteArrayView text, QByteArrayView stops = {})
{
    const auto continues = [stops](char each) {
        const auto byte = uchar(each);
        return (byte >= 0x80 || QChar::isLetterOrNumber(byte) || each == '_' || each == '$') &&
               !stops.contains(each);
    };
    return std::ranges::find_if_not(text, continues) - text.begin();
}

} // namespace

QByteArray TransactionFilter::pass(QByteArray lines)
{
    static const QRegularExpression control =
        sqlPattern("((BEGIN|COMMIT)( WORK| TRANSACTION)?|START TRANSACTION) ?;");
    for (qsizetype start = 0, end = 0; start < lines.size(); start = end) {
        const qsizetype lineBreak = lines.indexOf('\n', start);
        end = lineBreak < 0 ? lines.size() : lineBreak + 1;
        QByteArrayView rest = QByteArrayView(lines).sliced(start, end - start);
        if (m_isInCopyData) {
            m_isInCopyData = rest != "\\.\n" && rest != "\\.\r\n";
            continue;
        }
        if (m_statement.isEmpty() && m_commentDepth == 0 && isSql(control, rest)) {
            const qsizetype length = rest.indexOf(';') + 1;
            lines.replace(start, length, QByteArray(length, ' '));
            continue;
        }
        while (!rest.isEmpty()) {
            rest = rest.sliced(
                m_commentDepth > 0  ? readComment(rest)
                : m_quote.isEmpty() ? readCode(rest)
                                    : readQuoted(rest));
        }
    }
    return lines;
}

qsizetype TransactionFilter::readCode(QByteArrayView rest)
{
    if (rest.startsWith("/*"))
        return readComment(rest);
    if (rest.startsWith("--"))
        return rest.size() - int(rest.endsWith('\n'));
    if (rest.startsWith('\\')) { // a command of psql
        if (m_statement.isEmpty())
            m_statement = rest.sliced(1).toByteArray();
        endStatement();
        return rest.size();
    }
    if (rest.startsWith(';')) {
        endStatement();
        return 1;
    }

    qsizetype length = std::max<qsizetype>(1, sqlNameLength(rest));
    if (rest.startsWith('$')) {
        length = 1 + sqlNameLength(rest.sliced(1), "$");
        if (rest.sliced(length).startsWith('$'))
            m_quote = rest.first(++length).toByteArray();
        m_quoteHasEscapes = false;
    } else if (rest.startsWith("E'") || rest.startsWith("e'")) {
        m_quote = "'";
        m_quoteHasEscapes = true;
        length = 2;
    } else if (rest.startsWith('\'') || rest.startsWith('"')) {
        m_quote = rest.first(1).toByteArray();
        m_quoteHasEscapes = m_stringsHaveEscapes && m_quote == "'";
    }
    if (!m_statement.isEmpty() || !rest.first(length).trimmed().isEmpty())
        m_statement += rest.first(length);
    return length;
}

qsizetype TransactionFilter::readQuoted(QByteArrayView rest)
{
    if (m_quoteHasEscapes && (rest.startsWith('\\') || rest.startsWith("''")))
        return std::min<qsizetype>(2, rest.size());
    return rest.startsWith(m_quote) ? std::exchange(m_quote, {}).size() : 1;
}

qsizetype TransactionFilter::readComment(QByteArrayView rest)
{
    const int change = int(rest.startsWith("/*")) - int(rest.startsWith("*/"));
    m_commentDepth += change;
    return change == 0 ? 1 : 2;
}

void TransactionFilter::endStatement()
{
    static const QRegularExpression copy = sqlPattern(R"(COPY\b.*\bFROM STDIN\b.*)");
    static const QRegularExpression strings = sqlPattern("SET standard_conforming_strings.*");
    m_isInCopyData = m_isInCopyData || isSql(copy, m_statement);
    if (isSql(strings, m_statement))
        m_stringsHaveEscapes = m_statement.toLower().contains("off");
    m_statement.clear();
}

Result<DumpFrame> frameDump(QByteArray head, const QByteArray &tail, bool isPostgres)
{
    if (head.startsWith("\xEF\xBB\xBF"))
        head.remove(0, 3);
    const QByteArray title = head.left(kDumpTitleBytes);
    QD_TRY(require(!head.trimmed().isEmpty(), "The dump is empty"));
    QD_TRY(require(
        !title.startsWith("PGDMP"), "The dump is an archive; convert it with pg_restore -f"));
    QD_TRY(require(!title.contains('\0'), "The dump is not SQL in UTF-8; is it compressed?"));

    const bool isFromPostgres = title.contains("-- PostgreSQL database ");
    const bool isFromMySql = title.contains("-- MySQL dump") || title.contains("-- MariaDB dump");
    QD_TRY(require(
        isPostgres ? !isFromMySql : !isFromPostgres, "The dump is of another kind of database"));
    const bool isCluster = title.contains("-- PostgreSQL database cluster dump");
    const char *const last = isCluster        ? "database cluster dump complete"
                             : isFromPostgres ? "database dump complete"
                             : isFromMySql    ? "-- Dump completed"
                                              : "";
    QD_TRY(require(tail.contains(last), "The dump is incomplete: its last lines are missing"));

    if (!isPostgres)
        return DumpFrame{isFromMySql ? withoutGtids(head) : head};
    const qsizetype firstDatabase = head.indexOf("\n\\connect ");
    if (isCluster) {
        const qsizetype split = firstDatabase < 0 ? head.size() : firstDatabase;
        return DumpFrame{loadableGlobalsOf(head.left(split)) + head.mid(split), {}, true};
    }
    if (isFromPostgres && firstDatabase >= 0) // of pg_dump --create
        return DumpFrame{head, {}, true};
    // psql's own option would also commit when a lost connection ends its input.
    // A commit evaluates the cursor, which fails, so no commit of the file's own can succeed.
    const QByteArray guard(kLoadGuard.data(), kLoadGuard.size());
    return DumpFrame{
        "BEGIN READ WRITE; DECLARE " + guard + " CURSOR WITH HOLD FOR SELECT current_setting('" +
            guard + "');\n" + head,
        "\n;CLOSE " + guard + "; COMMIT;\n"};
}

} // namespace qd::applications
