// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/options/go_parser.h"

#include <algorithm>
#include <utility>

namespace qd::options {

GoParser::GoParser(QStringList arguments)
    : m_arguments(std::move(arguments))
{
}

Token GoParser::next(const QList<Spec> &specs)
{
    Q_ASSERT(!atEnd());
    const QString text = m_arguments.takeFirst();
    if (text.size() < 2 || !text.startsWith(u'-'))
        return {Token::Kind::Operand, text};
    if (text == u"--")
        return {Token::Kind::Terminator, text};

    const qsizetype equals = text.indexOf(u'=');
    Token token{Token::Kind::UnknownOption, text};
    token.name = text.left(equals).mid(text.startsWith(u"--") ? 2 : 1);
    const auto spec = std::find_if(specs.begin(), specs.end(), [&token](const Spec &each) {
        return each.name == token.name || (!each.letter.isNull() && token.name == each.letter);
    });
    if (spec == specs.end())
        return token;

    token.name = spec->name;
    token.specIndex = spec - specs.begin();
    token.isValueAttached = equals >= 0;
    if (token.isValueAttached) {
        token.value = text.mid(equals + 1);
    } else if (!spec->takesValue) {
        token.value = QStringLiteral("true");
    } else if (!atEnd()) {
        token.value = m_arguments.takeFirst();
    } else {
        token.kind = Token::Kind::MissingValue;
        return token;
    }
    token.kind = Token::Kind::Option;
    token.hasValue = true;
    return token;
}

QStringList GoParser::takeRest()
{
    return std::exchange(m_arguments, {});
}

} // namespace qd::options
