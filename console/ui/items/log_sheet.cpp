// SPDX-License-Identifier: GPL-3.0-or-later
#include "log_sheet.h"

namespace qd::charts {

void LogSheet::setModel(QAbstractItemModel *model)
{
    if (m_model == model)
        return;
    m_model = model;
    constexpr const char *names[] = {"time",   "day",      "node",    "colour",
                                     "source", "priority", "message", "unit"};
    const QHash<int, QByteArray> roles = model ? model->roleNames() : QHash<int, QByteArray>();
    for (int i = 0; i < RoleCount; ++i)
        m_roles[i] = roles.key(names[i], -1);
    Q_EMIT modelChanged();
}

void LogSheet::setLook(const QVariantMap &look)
{
    m_look = look;
    const auto color = [&look](const char *name) {
        return look.value(QLatin1String(name)).value<QColor>();
    };
    const auto font = [&look](const char *family) {
        QFont out(look.value(QLatin1String(family)).toString());
        out.setStyleStrategy(QFont::PreferNoShaping); // as in UiText.qml
        out.setPixelSize(qMax(1, look.value(QStringLiteral("fontSize")).toInt()));
        return out;
    };
    m_style = {color("ground"),    color("current"),  color("text"), color("quiet"),
               color("found"),     color("warn"),     color("bad"),  {},
               font("monoFamily"), font("fontFamily")};
    m_style.heading.setWeight(QFont::DemiBold);
    const QVariantList sources = look.value(QStringLiteral("sources")).toList();
    for (const QVariant &source : sources)
        m_style.sources.append(source.value<QColor>());
    for (const QVariant &named : look.value(QStringLiteral("named")).toList())
        m_style.named.append(named.value<QColor>());
    m_texts.clear();
    Q_EMIT lookChanged();
}

void LogSheet::setPattern(const QString &pattern)
{
    if (pattern == m_pattern.pattern())
        return;
    const bool anyCase = pattern == pattern.toLower();
    m_pattern = QRegularExpression(
        pattern,
        anyCase ? QRegularExpression::CaseInsensitiveOption : QRegularExpression::NoPatternOption);
    Q_EMIT formChanged();
}

SheetLine LogSheet::line(int row) const
{
    if (!m_model || row < 0 || row >= m_model->rowCount())
        return {};
    const QModelIndex index = m_model->index(row, 0);
    const auto value = [&](Role role) { return index.data(m_roles[role]); };
    return {value(Time).toString(),    value(Day).toString(),    value(Node).toString(),
            value(Colour).toInt(),     value(Source).toString(), value(Priority).toInt(),
            value(Message).toString(), value(Unit).toString()};
}

} // namespace qd::charts
