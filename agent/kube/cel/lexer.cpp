// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/syntax.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

namespace qd::kube::cel {
namespace {

/// Covers the parser's work too.
constexpr qint64 kStepsPerToken = 8;

class Lexer {
public:
    explicit Lexer(QStringView source)
        : m_source(source)
    {
    }

    /// An invalid token has an error as its value.
    Token next()
    {
        skipSpace();
        Token token{Token::Kind::Literal, {}, m_at};
        if (m_at == m_source.size()) {
            token.kind = Token::Kind::End;
        } else if (isDigitAt(0) || (peek() == u'.' && isDigitAt(1))) {
            token.value = readNumber();
        } else if (const auto text = readQuoted()) {
            token.value = *text;
        } else if (isNameNext()) {
            token.kind = Token::Kind::Name;
            while (isNameNext())
                ++m_at;
            if (m_at - token.offset > kMaxNameLength)
                token.value = makeError("the name is too long");
        } else {
            token.kind = Token::Kind::Symbol;
            if (!takeAny(u"()[]{}.,?:+-*/%") && !take(u"&&") && !take(u"||") && !take(u"==")) {
                if (!takeAny(u"<>!"))
                    token.value = makeError(
                        "token recognition error at: '" + m_source.mid(m_at, 2).toString() + u'\'');
                take(u"=");
            }
        }
        token.text = m_source.sliced(token.offset, m_at - token.offset);
        return token;
    }

private:
    char16_t peek(qsizetype ahead = 0) const
    {
        return m_at + ahead < m_source.size() ? m_source[m_at + ahead].unicode() : u'\0';
    }

    bool isDigitAt(qsizetype ahead, int base = 10) const
    {
        const int digit = hexDigit(QChar(peek(ahead)).toLatin1());
        return digit >= 0 && digit < base;
    }

    bool isNameNext() const
    {
        const char16_t c = peek();
        return c == u'_' || (c < 128 && QChar::isLetterOrNumber(c));
    }

    bool take(QStringView text)
    {
        const bool isNext = m_source.sliced(m_at).startsWith(text);
        m_at += isNext ? text.size() : 0;
        return isNext;
    }

    bool takeAny(QStringView characters)
    {
        const bool isNext = characters.contains(QChar(peek()));
        m_at += isNext ? 1 : 0;
        return isNext;
    }

    void skipSpace()
    {
        for (;;) {
            if (take(u"//")) {
                while (m_at < m_source.size() && peek() != u'\n')
                    ++m_at;
            } else if (!takeAny(u" \t\n\r\f")) {
                return;
            }
        }
    }

    void skipDigits(int base)
    {
        while (isDigitAt(0, base))
            ++m_at;
    }

    Value readNumber()
    {
        const int base = take(u"0x") ? 16 : 10;
        const qsizetype start = m_at;
        skipDigits(base);
        const qsizetype wholeEnd = m_at;
        if (base == 10 && isDigitAt(1) && take(u"."))
            skipDigits(base);
        if (takeAny(u"eE")) {
            takeAny(u"+-");
            skipDigits(base);
        }
        const QStringView digits = m_source.sliced(start, m_at - start);
        bool isValid = false;
        if (m_at != wholeEnd) {
            const double number = digits.toDouble(&isValid);
            const bool underflows = number == 0 && digits.contains(u'-') && digits.back().isDigit();
            return isValid || underflows ? makeDouble(number) : makeError("invalid double literal");
        }
        const Value value{
            .number = digits.toULongLong(&isValid, base),
            .tag = takeAny(u"uU") ? Tag::Uint : Tag::Int};
        return isValid ? value : makeError("invalid int literal");
    }

    /// After the backslash.
    std::optional<char32_t> readEscape(bool isBytes)
    {
        if (const qsizetype i = QStringView(u"abfnrtv\\'\"`?").indexOf(QChar(peek())); i >= 0) {
            ++m_at;
            return U"\a\b\f\n\r\t\v\\'\"`?"[i];
        }
        const int length = takeAny(u"xX") ? 2 : take(u"u") ? 4 : take(u"U") ? 8 : 3;
        const int base = length == 3 ? 8 : 16;
        char32_t point = 0;
        for (int i = 0; i < length; ++i, ++m_at) {
            if (!isDigitAt(0, base))
                return std::nullopt;
            point = point * base + hexDigit(char(peek()));
        }
        if (length <= 3 ? point > 255 : isBytes || point > 0x10ffff || QChar::isSurrogate(point))
            return std::nullopt;
        return point;
    }

    /// Empty if no string starts here.
    std::optional<Value> readQuoted()
    {
        const qsizetype start = m_at;
        const bool isBytes = takeAny(u"bB");
        const bool isRaw = takeAny(u"rR");
        const qsizetype opening = m_at;
        if ((peek() != u'"' && peek() != u'\'') ||
            !(take(u"'''") || take(uR"(""")") || takeAny(u"'\""))) {
            m_at = start;
            return std::nullopt;
        }
        const QStringView quote = m_source.sliced(opening, m_at - opening);
        QString text;
        while (!take(quote)) {
            if (m_at == m_source.size() || (quote.size() == 1 && takeAny(u"\r\n")))
                return makeError("token recognition error: the string does not end");
            if (!isRaw && take(u"\\")) {
                const auto point = readEscape(isBytes);
                if (!point)
                    return makeError("token recognition error: invalid escape sequence");
                text += QStringView(QChar::fromUcs4(*point));
                continue;
            }
            const QStringView character =
                m_source.mid(m_at, QChar::isHighSurrogate(peek()) ? 2 : 1);
            m_at += character.size();
            if (isBytes)
                text += QString::fromLatin1(character.toUtf8());
            else
                text += character;
        }
        return makeText(isBytes ? Tag::Bytes : Tag::String, text);
    }

    QStringView m_source;
    qsizetype m_at = 0;
};

} // namespace

QString describeAt(const QString &source, qsizetype offset, const QString &message)
{
    constexpr qsizetype kMaxExcerptLength = 1000;
    const QString before = source.left(offset);
    const qsizetype column = offset - before.lastIndexOf(u'\n') - 1;
    QString text =
        QStringLiteral("ERROR: <input>:%1:%2: ").arg(before.count(u'\n') + 1).arg(column + 1) +
        message;
    if (column < kMaxExcerptLength)
        text += "\n | " + source.mid(offset - column, kMaxExcerptLength).section(u'\n', 0, 0) +
                "\n | " + QString(column, u'.') + u'^';
    return text;
}

Result<std::vector<Token>> tokenize(const QString &source, Budget &budget)
{
    if (source.size() > kMaxExpressionLength)
        return invalid(QStringLiteral("the expression is longer than %1 characters")
                           .arg(kMaxExpressionLength));
    budget.spend(source.size() / 2);
    Lexer lexer(source);
    std::vector<Token> tokens;
    while (budget.spend(kStepsPerToken)) {
        const Token &token = tokens.emplace_back(lexer.next());
        if (token.value.isError())
            return invalid(describeAt(source, token.offset, "Syntax error: " + token.value.text));
        if (token.kind == Token::Kind::End)
            return tokens;
    }
    return invalid(outOfBudget().text);
}

} // namespace qd::kube::cel
