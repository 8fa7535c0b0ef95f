// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/unit_file.h"

#include "shared/formats/unitfile/text_limits.h"

#include <QCryptographicHash>
#include <QHash>
#include <QStringDecoder>

namespace qd::unitfile {

namespace {

constexpr qsizetype kLongestLine = 1024 * 1024;

QByteArray trimmedStart(const QByteArray &line)
{
    qsizetype at = 0;
    while (at < line.size() && (line[at] == ' ' || line[at] == '\t'))
        ++at;
    return line.mid(at);
}

/// Without the blanks around it: those that systemd knows, not all of Unicode's.
template <typename Text>
Text stripped(const Text &text)
{
    const auto isBlank = [](auto c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; };
    qsizetype from = 0;
    qsizetype to = text.size();
    while (from < to && isBlank(text[from]))
        ++from;
    while (to > from && isBlank(text[to - 1]))
        --to;
    return text.mid(from, to - from);
}

/// Whether the last byte is a backslash that is not itself escaped.
bool isContinued(const QByteArray &line)
{
    bool escaped = false;
    for (const char c : line)
        escaped = !escaped && c == '\\';
    return escaped;
}

bool isLineEnd(char c)
{
    return c == '\n' || c == '\r' || c == '\0';
}

/// Behind a line's end: of its signs each may stand there once, a zero byte as the last.
qsizetype afterLineEnd(const QByteArray &text, qsizetype at)
{
    const qsizetype from = at;
    while (at < text.size() && isLineEnd(text[at]) &&
           !QByteArrayView(text).sliced(from, at - from).contains(text[at]) &&
           (at == from || text[at - 1] != '\0'))
        ++at;
    return at;
}

/// Quotes and control characters, which no section's name may have.
bool isUnsafe(QChar c)
{
    return c < u' ' || c == u'"' || c == u'\'' || c == u'\\' || c == u'\x7f';
}

UnitFile refusedFile(int line, const QString &reason)
{
    UnitFile file;
    file.problems.append(Problem{line, Problem::Error, reason});
    return file;
}

class Reader {
public:
    UnitFile read(const QByteArray &text)
    {
        if (const QString reason = unreadableReason(text); !reason.isEmpty())
            return refusedFile(1, reason);
        const QByteArray body = text.startsWith("\xef\xbb\xbf") ? text.mid(3) : text;
        qsizetype from = 0;
        for (int number = 1; from < body.size(); ++number) {
            if (number > kMaxUnitFileLines)
                return refusedFile(
                    number, QStringLiteral("File has more than %1 lines").arg(kMaxUnitFileLines));
            qsizetype end = from;
            while (end < body.size() && !isLineEnd(body[end]))
                ++end;
            physicalLine(body.mid(from, end - from), number);
            if (m_out.sections.size() > kMaxSections)
                return refusedFile(
                    number, QStringLiteral("File has more than %1 sections").arg(kMaxSections));
            from = afterLineEnd(body, end);
        }
        if (!m_pending.isNull())
            logicalLine(m_pending, m_pendingLine);
        return std::move(m_out);
    }

private:
    void say(int line, Problem::Severity severity, const QString &message)
    {
        m_out.problems.append(Problem{line, severity, message});
    }

    void physicalLine(const QByteArray &raw, int number)
    {
        const QByteArray words = trimmedStart(raw);
        if (words.startsWith('#') || words.startsWith(';'))
            return; // also in the middle of a continued line
        if (m_pending.isNull()) {
            m_pendingLine = number;
            m_pending = QByteArray("");
        }
        m_pending += raw; // with its blanks: they count in a continued line
        if (m_pending.size() > kLongestLine) {
            say(number, Problem::Error, QStringLiteral("Continuation line too long"));
            m_pending = QByteArray();
            return;
        }
        if (isContinued(raw)) {
            m_pending.back() = ' ';
            return;
        }
        logicalLine(std::exchange(m_pending, QByteArray()), m_pendingLine);
    }

    void logicalLine(const QByteArray &raw, int number)
    {
        const QByteArray bytes = stripped(raw);
        if (bytes.isEmpty())
            return;
        QStringDecoder decoder(QStringDecoder::Utf8);
        const QString line = decoder(bytes);
        if (decoder.hasError()) {
            say(number, Problem::Error, QStringLiteral("String is not UTF-8 clean"));
        } else if (line.startsWith(QLatin1Char('['))) {
            header(line, number);
        } else if (m_inSection) {
            assignment(line, number);
        } else {
            say(number, Problem::Warning,
                QStringLiteral("Assignment outside of section. Ignoring."));
        }
    }

    void header(const QString &line, int number)
    {
        if (!line.endsWith(QLatin1Char(']')) || line.size() < 3) {
            say(number, Problem::Error, QStringLiteral("Invalid section header '%1'").arg(line));
            m_inSection = false;
            return;
        }
        m_section = line.mid(1, line.size() - 2);
        if (std::any_of(m_section.begin(), m_section.end(), isUnsafe)) {
            say(number, Problem::Error,
                QStringLiteral("Bad characters in section header '%1'").arg(line));
            m_inSection = false;
            return;
        }
        m_inSection = true;
        if (!m_out.sections.contains(m_section))
            m_out.sections.append(m_section);
    }

    void assignment(const QString &line, int number)
    {
        const qsizetype equals = line.indexOf(QLatin1Char('='));
        if (equals < 0) {
            say(number, Problem::Warning, QStringLiteral("Missing '=', ignoring line."));
            return;
        }
        if (equals == 0) {
            say(number, Problem::Warning,
                QStringLiteral("Missing key name before '=', ignoring line."));
            return;
        }
        Option option;
        option.section = m_section;
        option.name = stripped(line.left(equals));
        option.value = stripped(line.mid(equals + 1));
        option.line = number;
        m_out.options.append(option);
    }

    UnitFile m_out;
    QString m_section;
    bool m_inSection = false;
    QByteArray m_pending; ///< a continued line so far; null when there is none
    int m_pendingLine = 0;
};

} // namespace

QStringList UnitFile::values(const QString &section, const QString &name) const
{
    QStringList out;
    for (const Option &option : options) {
        if (option.section == section && option.name == name)
            out.append(option.value);
    }
    return out;
}

QString UnitFile::value(const QString &section, const QString &name) const
{
    for (qsizetype i = options.size() - 1; i >= 0; --i) {
        if (options[i].section == section && options[i].name == name)
            return options[i].value;
    }
    return {};
}

bool UnitFile::refused() const
{
    for (const Problem &problem : problems) {
        if (problem.severity == Problem::Error)
            return true;
    }
    return false;
}

UnitFile parse(const QByteArray &text)
{
    return Reader().read(text);
}

QByteArray serialize(const UnitFile &file)
{
    QHash<QString, QByteArray> bodies;
    for (const Option &option : file.options)
        bodies[option.section] += option.name.toUtf8() + '=' + option.value.toUtf8() + '\n';
    QByteArray out;
    for (const QString &section : file.sections) {
        const QByteArray body = bodies.value(section);
        if (body.isEmpty())
            continue;
        if (!out.isEmpty())
            out += '\n';
        out += '[' + section.toUtf8() + "]\n" + body;
    }
    return out;
}

QString fleetHash(const QByteArray &text)
{
    const QByteArray hash =
        QCryptographicHash::hash(serialize(parse(text)), QCryptographicHash::Sha1);
    return QString::fromLatin1(hash.toHex());
}

} // namespace qd::unitfile
