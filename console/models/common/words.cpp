// SPDX-License-Identifier: GPL-3.0-or-later
#include "words.h"

#include "shared/protocol/health/cluster_rules.h"

#include <QCoreApplication>
#include <QMetaEnum>

namespace qd::models {

Tone::Value toneOf(Node::State state)
{
    switch (state) {
    case Node::State::Ready:
        return Tone::Good;
    case Node::State::Lost:
        return Tone::Bad;
    case Node::State::Joining:
        break;
    }
    return Tone::Busy;
}

Tone::Value toneOf(const Unit &unit)
{
    if (unit.isFailing())
        return Tone::Bad;
    if (unit.activeState == QLatin1String("active"))
        return Tone::Good;
    if (unit.activeState.endsWith(QLatin1String("ing")))
        return Tone::Busy;
    if (waitsForNode(unit))
        return Tone::Warn;
    const bool isToStart = unit.desired == Unit::Target::Launched && unit.current != unit.desired;
    return isToStart ? Tone::Busy : Tone::Neutral;
}

bool waitsForNode(const Unit &unit)
{
    return health::waitsForNode(unit);
}

QString stateOf(const Unit &unit)
{
    if (unit.crashLooping)
        return QCoreApplication::translate("Units", "crash loop");
    if (!unit.activeState.isEmpty())
        return unit.activeState;
    if (waitsForNode(unit))
        return QCoreApplication::translate("Units", "not scheduled");
    return nameOf(unit.current);
}

QString lastKnownIf(bool stale, const QString &state)
{
    return stale ? QCoreApplication::translate("Tables", "%1 (last known)").arg(state) : state;
}

QString nameOf(Node::State state)
{
    switch (state) {
    case Node::State::Ready:
        return QCoreApplication::translate("Nodes", "ready");
    case Node::State::Lost:
        return QCoreApplication::translate("Nodes", "lost");
    case Node::State::Joining:
        break;
    }
    return QCoreApplication::translate("Nodes", "joining");
}

QString nameOf(ObjectState::State state)
{
    constexpr std::array names{
        QT_TRANSLATE_NOOP("States", "Stopped"),   QT_TRANSLATE_NOOP("States", "Running"),
        QT_TRANSLATE_NOOP("States", "Deploying"), QT_TRANSLATE_NOOP("States", "Maintenance"),
        QT_TRANSLATE_NOOP("States", "Unknown"),   QT_TRANSLATE_NOOP("States", "Degraded"),
        QT_TRANSLATE_NOOP("States", "Down")};
    return QCoreApplication::translate("States", names.at(size_t(state)));
}

Tone::Value toneOf(ObjectState::State state)
{
    return std::array{Tone::Neutral, Tone::Good, Tone::Busy, Tone::Busy,
                      Tone::Neutral, Tone::Warn, Tone::Bad}
        .at(size_t(state));
}

QString stateOf(const Node &node)
{
    switch (node.cordon) {
    case Node::Cordon::Cordoned:
        return QCoreApplication::translate("Nodes", "%1, cordoned").arg(nameOf(node.state));
    case Node::Cordon::Draining:
        return QCoreApplication::translate("Nodes", "%1, draining").arg(nameOf(node.state));
    case Node::Cordon::Drained:
        return QCoreApplication::translate("Nodes", "%1, drained").arg(nameOf(node.state));
    case Node::Cordon::None:
        break;
    }
    return nameOf(node.state);
}

QString nameOf(Node::Role role)
{
    switch (role) {
    case Node::Role::Leader:
        return QCoreApplication::translate("Nodes", "leader");
    case Node::Role::Follower:
        return QCoreApplication::translate("Nodes", "follower");
    case Node::Role::Candidate:
        return QCoreApplication::translate("Nodes", "candidate");
    case Node::Role::Learner:
        return QCoreApplication::translate("Nodes", "learner");
    case Node::Role::Proxy:
        return QCoreApplication::translate("Nodes", "proxy");
    case Node::Role::None:
        break;
    }
    return identifierOf(role);
}

QString identifierOf(Node::Role role)
{
    if (role == Node::Role::None)
        return QStringLiteral("–");
    return QString::fromLatin1(QMetaEnum::fromType<Node::Role>().valueToKey(int(role))).toLower();
}

QString nameOf(Unit::Target target)
{
    return QString::fromLatin1(QMetaEnum::fromType<Unit::Target>().valueToKey(int(target)))
        .toLower();
}

QString metadataText(const QMap<QString, QString> &metadata)
{
    QStringList words;
    for (auto it = metadata.cbegin(); it != metadata.cend(); ++it)
        words.append(it.key() + QLatin1Char('=') + it.value());
    return words.join(QStringLiteral("  "));
}

QString ageText(const QDateTime &when, const QDateTime &now)
{
    if (!when.isValid())
        return {};
    const qint64 seconds = when.secsTo(now);
    if (seconds < 2)
        return QCoreApplication::translate("Tables", "now");
    if (seconds < 120)
        return QCoreApplication::translate("Tables", "%1 s").arg(seconds);
    if (seconds < 7200)
        return QCoreApplication::translate("Tables", "%1 min").arg(seconds / 60);
    if (seconds < 172800)
        return QCoreApplication::translate("Tables", "%1 h").arg(seconds / 3600);
    return QCoreApplication::translate("Tables", "%1 d").arg(seconds / 86400);
}

} // namespace qd::models
