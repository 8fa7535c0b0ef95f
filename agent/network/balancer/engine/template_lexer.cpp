// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/engine/template_lexer.h"

#include "agent/network/balancer/engine/template_syntax.h"

namespace qd::balancer {
namespace {

bool isTemplateSpace(QChar c)
{
    return c == u' ' || c == u'\t' || c == u'\r' || c == u'\n';
}

class TemplateLexer {
public:
    explicit TemplateLexer(QStringView text)
        : m_rest(text)
    {
    }

    Result<std::vector<Lexeme>> run()
    {
        while (!m_rest.isEmpty()) {
            const qsizetype open = m_rest.indexOf(u"{{");
            QStringView text = take(open < 0 ? m_rest.size() : open);
            const bool trims = m_rest.size() > 3 && m_rest[2] == u'-' && isTemplateSpace(m_rest[3]);
            while (trims && !text.isEmpty() && isTemplateSpace(text.back()))
                text.chop(1);
            if (!text.isEmpty())
                m_out.push_back({Lexeme::Kind::Text, text.toString(), m_line});
            if (open < 0)
                break;
            take(trims ? 4 : 2);
            QD_TRY(m_rest.startsWith(u"/*") ? comment() : action());
        }
        m_out.push_back({Lexeme::Kind::End, {}, m_line});
        return std::move(m_out);
    }

private:
    QStringView take(qsizetype count)
    {
        const QStringView taken = m_rest.first(count);
        m_line += int(taken.count(u'\n'));
        m_rest = m_rest.sliced(count);
        return taken;
    }

    template <class Predicate>
    qsizetype spanFrom(qsizetype from, Predicate matches) const
    {
        return std::find_if_not(m_rest.begin() + from, m_rest.end(), matches) - m_rest.begin();
    }

    bool takeClose()
    {
        const bool trims =
            !m_rest.isEmpty() && isTemplateSpace(m_rest[0]) && m_rest.sliced(1).startsWith(u"-}}");
        if (!trims && !m_rest.startsWith(u"}}"))
            return false;
        take(trims ? spanFrom(4, isTemplateSpace) : 2);
        return true;
    }

    Result<void> comment()
    {
        const qsizetype end = m_rest.indexOf(u"*/", 2);
        if (end < 0)
            return failAtLine(m_line, "unclosed comment");
        take(end + 2);
        if (!takeClose())
            return failAtLine(m_line, "expected }} after the comment");
        return {};
    }

    Result<void> action()
    {
        const int first = m_line;
        for (bool isSpaced = true;;) {
            if (const int line = m_line; takeClose()) {
                m_out.push_back({Lexeme::Kind::Close, "}}", line, true});
                return {};
            }
            if (m_rest.isEmpty())
                return failAtLine(first, "unclosed action");
            if (isTemplateSpace(m_rest[0])) {
                take(1);
                isSpaced = true;
                continue;
            }
            const auto [kind, length] = measure();
            if (length == 0)
                return failAtLine(
                    m_line, kind == Lexeme::Kind::String
                                ? QStringLiteral("unterminated string")
                                : QStringLiteral("unexpected \"%1\" in an action").arg(m_rest[0]));
            const int line = m_line;
            m_out.push_back({kind, take(length).toString(), line, std::exchange(isSpaced, false)});
        }
    }

    /// The next lexeme of an action. The length is 0 if it is malformed.
    std::pair<Lexeme::Kind, qsizetype> measure() const
    {
        const auto inWord = [](QChar c) { return c.isLetterOrNumber() || c == u'_'; };
        const QChar c = m_rest[0];
        const bool digitFollows = m_rest.size() > 1 && m_rest[1].isDigit();
        if (c == u'"' || c == u'`') {
            for (qsizetype i = 1; i < m_rest.size() && (c == u'`' || m_rest[i] != u'\n'); ++i) {
                if (m_rest[i] == c)
                    return {Lexeme::Kind::String, i + 1};
                i += c == u'"' && m_rest[i] == u'\\';
            }
            return {Lexeme::Kind::String, 0};
        }
        if (c.isDigit() || (digitFollows && QStringView(u"+-.").contains(c)))
            return {Lexeme::Kind::Number, spanFrom(1, [&](QChar d) {
                        return inWord(d) || QStringView(u"+-.").contains(d);
                    })};
        if (c == u'$' || c == u'.')
            return {c == u'$' ? Lexeme::Kind::Variable : Lexeme::Kind::Field, spanFrom(1, inWord)};
        if (inWord(c))
            return {Lexeme::Kind::Word, spanFrom(1, inWord)};
        if (m_rest.startsWith(u":="))
            return {Lexeme::Kind::Symbol, 2};
        return {Lexeme::Kind::Symbol, QStringView(u"()|,=").contains(c) ? 1 : 0};
    }

    QStringView m_rest;
    int m_line = 1;
    std::vector<Lexeme> m_out;
};

} // namespace

Result<std::vector<Lexeme>> lexTemplate(const QString &text)
{
    return TemplateLexer(text).run();
}

tl::unexpected<Error> failAtLine(int line, const QString &message)
{
    return fail(code::badInput, QStringLiteral("line %1: ").arg(line) + message);
}

Result<QString> unquoteGoString(QStringView literal)
{
    const QStringView inner = literal.sliced(1, literal.size() - 2);
    if (literal.front() == u'`')
        return inner.toString().remove(u'\r');
    QString out;
    for (qsizetype i = 0; i < inner.size(); ++i) {
        if (inner[i] != u'\\') {
            out += inner[i];
            continue;
        }
        const QChar escape = ++i < inner.size() ? inner[i] : QChar();
        if (const qsizetype at = QStringView(u"abfnrtv\\\"").indexOf(escape); at >= 0) {
            out += QStringView(u"\a\b\f\n\r\t\v\\\"")[at];
            continue;
        }
        const bool isOctal = escape.isDigit();
        const int digits = isOctal ? 3 : escape == u'x' ? 2 : escape == u'u' ? 4 : 8;
        const QStringView number = inner.mid(isOctal ? i : i + 1, digits);
        bool ok = false;
        const char32_t point = number.toUInt(&ok, isOctal ? 8 : 16);
        const char32_t highest = digits < 4 ? 0x7f : 0x10ffff; // a lone byte is not text
        if (!ok || number.size() != digits || point > highest || QChar::isSurrogate(point) ||
            (digits == 8 && escape != u'U'))
            return fail(
                code::badInput, QStringLiteral("invalid escape \\%1 in a string").arg(escape));
        out += QChar::fromUcs4(point);
        i += digits - isOctal;
    }
    return out;
}

} // namespace qd::balancer
