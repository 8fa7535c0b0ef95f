// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/options/gnu_parser.h"

#include <QRegularExpression>
#include <algorithm>
#include <utility>

namespace qd::options {

GnuParser::GnuParser(QStringList arguments)
    : m_arguments(std::move(arguments))
{
}

Token GnuParser::next(const QList<Spec> &specs)
{
    Q_ASSERT(!atEnd());
    if (!m_group.isEmpty())
        return parseOption(u'-' + std::exchange(m_group, {}), specs);
    const QString text = m_arguments.takeFirst();
    if (m_isTerminated || text.size() < 2 || !text.startsWith(u'-'))
        return {Token::Kind::Operand, text};
    if (text == u"--") {
        m_isTerminated = true;
        return {Token::Kind::Terminator, text};
    }
    return parseOption(text, specs);
}

QStringList GnuParser::takeRest()
{
    return std::exchange(m_arguments, {});
}

Token GnuParser::parseOption(const QString &text, const QList<Spec> &specs)
{
    const bool isLong = text.startsWith(u"--");
    const qsizetype equals = text.indexOf(u'=');
    Token token{Token::Kind::UnknownOption, text};
    token.name = isLong ? text.left(equals).mid(2) : text.mid(1, 1);
    const auto spec = std::find_if(specs.begin(), specs.end(), [&](const Spec &each) {
        return isLong ? each.name == token.name : !each.letter.isNull() && each.letter == text[1];
    });
    if (spec == specs.end())
        return token;

    token.kind = Token::Kind::Option;
    token.name = spec->name;
    token.specIndex = spec - specs.begin();
    if (!isLong && !spec->takesValue) {
        m_group = text.mid(2);
    } else if (isLong ? equals >= 0 : text.size() > 2) {
        token.value = text.mid(isLong ? equals + 1 : 2);
        token.hasValue = token.isValueAttached = true;
        if (!spec->takesValue)
            token.kind = Token::Kind::UnexpectedValue;
    } else if (spec->takesValue) {
        takeSeparateValue(token, *spec);
    }
    return token;
}

void GnuParser::takeSeparateValue(Token &token, const Spec &spec)
{
    if (!spec.optionalValuePattern.isEmpty()) {
        const QRegularExpression pattern(
            QRegularExpression::anchoredPattern(spec.optionalValuePattern));
        if (m_arguments.isEmpty() || !pattern.match(peek()).hasMatch())
            return;
    }
    if (m_arguments.isEmpty()) {
        token.kind = Token::Kind::MissingValue;
        return;
    }
    token.value = m_arguments.takeFirst();
    token.hasValue = true;
}

std::optional<QString> extractOption(QStringList &arguments, const QString &name)
{
    const QList<Spec> specs{{name, true}};
    for (qsizetype i = 0; i < arguments.size(); ++i) {
        const Token token = GnuParser(arguments.mid(i, 2)).next(specs);
        if (token.kind == Token::Kind::Option) {
            arguments.remove(i, token.isValueAttached ? 1 : 2);
            return token.value;
        }
    }
    return std::nullopt;
}

} // namespace qd::options
