// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/repl_input.h"

#include <QSet>
#include <QStringList>

namespace qd::scripting {
namespace {

bool isListed(const QString &word, QStringView list)
{
    return list.split(u' ').contains(word);
}

bool isWordCharacter(QChar c)
{
    return c.isLetter() || c.isDigit() || c == u'_' || c == u'$';
}

class InputScanner {
public:
    explicit InputScanner(QStringView text)
        : m_text(text)
    {
        while (m_position < m_text.size() && !m_isInvalid)
            readToken();
    }

    bool isComplete() const
    {
        return m_isInvalid || (m_brackets.isEmpty() && !m_isCutOff && m_last != Last::Operator);
    }
    /// Identifiers and keywords outside of literals and comments, without property names.
    const QSet<QString> &words() const { return m_words; }
    const QString &outline() const { return m_outline; }

private:
    enum class Last { Boundary, Operator, Value };
    enum class Bracket { Plain, StatementHead, Substitution };

    bool skip(QStringView token)
    {
        const bool matches = m_text.sliced(m_position).startsWith(token);
        m_position += matches ? token.size() : 0;
        return matches;
    }

    bool skipPast(QStringView end)
    {
        const qsizetype found = m_text.indexOf(end, m_position);
        m_position = found < 0 ? m_text.size() : found + end.size();
        return found >= 0;
    }

    void readToken()
    {
        if (m_text[m_position].isSpace()) {
            ++m_position;
        } else if (skip(u"//")) {
            skipPast(u"\n");
        } else if (skip(u"/*")) {
            m_isCutOff = !skipPast(u"*/");
        } else {
            const qsizetype start = m_position;
            m_last = isWordCharacter(m_text[start]) ? readWord() : readPunctuation();
            m_previous = m_text.sliced(start, m_position - start);
            const bool isWhole = isWordCharacter(m_text[start]) || m_previous == u"...";
            m_outline.append(isWhole ? m_previous : m_previous.first(1)).append(u' ');
        }
    }

    Last readWord()
    {
        const qsizetype start = m_position;
        while (m_position < m_text.size() && isWordCharacter(m_text[m_position]))
            ++m_position;
        const QString word = m_text.sliced(start, m_position - start).toString();
        m_isHead = false;
        if (word[0].isDigit()) {
            skip(u".");
            return Last::Value;
        }
        if (m_previous == u".")
            return Last::Value;
        m_words.insert(word);
        m_isHead = word == u"if" || word == u"for" || (word == u"while" && m_previous != u"}");
        const bool needsOperand = isListed(
            word, u"await case const do else in instanceof let new return throw typeof var");
        return needsOperand ? Last::Operator : Last::Value;
    }

    Last readPunctuation()
    {
        const bool isHead = std::exchange(m_isHead, false);
        if (skip(u"++") || skip(u"--"))
            return Last::Value;
        if (skip(u"..."))
            return Last::Operator;
        const QChar c = m_text[m_position++];
        if (c == u'"' || c == u'\'' || c == u'`' || (c == u'/' && m_last != Last::Value))
            return readLiteral(c);
        if (QStringView(u"([{").contains(c)) {
            m_brackets.append(isHead ? Bracket::StatementHead : Bracket::Plain);
            return Last::Boundary;
        }
        if (!QStringView(u")]}").contains(c))
            return c == u';' ? Last::Boundary : Last::Operator;
        m_isInvalid = m_brackets.isEmpty();
        const Bracket closed = m_isInvalid ? Bracket::Plain : m_brackets.takeLast();
        if (closed == Bracket::Substitution)
            return readLiteral(u'`');
        return closed == Bracket::StatementHead ? Last::Operator : Last::Value;
    }

    /// Reads the rest of a string, template or regular expression.
    Last readLiteral(QChar delimiter)
    {
        bool isInClass = false;
        bool isEscaped = false;
        while (m_position < m_text.size()) {
            if (delimiter == u'`' && !isEscaped && skip(u"${")) {
                m_brackets.append(Bracket::Substitution);
                return Last::Boundary;
            }
            const QChar c = m_text[m_position++];
            if (std::exchange(isEscaped, false))
                continue;
            if (c == delimiter && !isInClass)
                return Last::Value;
            isEscaped = c == u'\\';
            if (delimiter == u'/' && (c == u'[' || c == u']'))
                isInClass = c == u'[';
        }
        m_isCutOff = delimiter == u'`' || isEscaped;
        m_isInvalid = !m_isCutOff;
        return Last::Value;
    }

    QStringView m_text;
    QStringView m_previous;
    qsizetype m_position = 0;
    QList<Bracket> m_brackets;
    QSet<QString> m_words;
    QString m_outline = " ";
    Last m_last = Last::Boundary;
    bool m_isHead = false;
    bool m_isCutOff = false;
    bool m_isInvalid = false;
};

} // namespace

bool isCompleteInput(const QString &text)
{
    return InputScanner(text).isComplete();
}

bool containsWord(const QString &text, const QString &word)
{
    return InputScanner(text).words().contains(word);
}

QString outline(const QString &text)
{
    return InputScanner(text).outline();
}

QString declarationPrefix(const QString &text)
{
    constexpr QStringView kReserved =
        u"arguments await break case catch class const continue debugger default delete do else "
        u"enum "
        u"eval export extends false finally for function if import in instanceof let new null "
        u"return static super switch this throw true try typeof var void while with yield";
    const InputScanner scanner(text);
    if (!scanner.words().intersects({"let", "const", "class", "var", "function"}))
        return {};
    QStringList candidates;
    for (const QString &word : scanner.words()) {
        if (!isListed(word, kReserved))
            candidates.append(
                QStringLiteral("{name: '%1', probe: function () { return typeof %1; }, "
                               "get: function () { return %1; }, "
                               "set: function (__value) { %1 = __value; }}")
                    .arg(word));
    }
    return QStringLiteral("__repl.declare([%1]); ").arg(candidates.join(u','));
}

} // namespace qd::scripting
