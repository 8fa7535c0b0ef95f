// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/model/node.h"

#include <QMetaEnum>

namespace qd {

namespace {

constexpr qsizetype kShown = 8;  ///< characters of an id
constexpr qsizetype kEnough = 4; ///< to mean one

template <class Value>
QString wordOf(Value value)
{
    return QString::fromLatin1(QMetaEnum::fromType<Value>().valueToKey(int(value)));
}

} // namespace

QString Node::stateText() const
{
    return cordon == Cordon::None ? wordOf(state)
                                  : wordOf(state) + QStringLiteral(", ") + wordOf(cordon).toLower();
}

QString shownName(const QString &name, const QString &id)
{
    return name.isEmpty() ? id.left(kShown) : name;
}

bool isNamed(const Node &node, const QString &word)
{
    return node.name == word || node.id == word ||
           (word.size() >= kEnough && node.id.startsWith(word));
}

} // namespace qd
