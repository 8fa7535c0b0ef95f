// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/exec/dynamic_users.h"

#include "agent/units/driver/exec/users.h"

#include <QFileInfo>
#include <algorithm>

namespace qd::units {

namespace {

constexpr uid_t kFirst = 61'184;
constexpr uid_t kLast = 65'519;
constexpr uid_t kCount = kLast - kFirst + 1;

bool isDynamic(uid_t number)
{
    return number >= kFirst && number <= kLast;
}

} // namespace

void DynamicUsers::keep(const QString &folder)
{
    const QMap<QString, QByteArray> notes = m_notes.open(folder);
    for (auto it = notes.cbegin(); it != notes.cend(); ++it) {
        const QByteArrayList lines = it->split('\n');
        const uid_t number = lines.first().toUInt();
        if (!isDynamic(number))
            continue;
        m_numbers.insert(it.key(), number);
        for (const QByteArray &line : lines.mid(1))
            m_names[QString::fromUtf8(line)].insert(it.key());
    }
    m_old = QSet<QString>(m_names.keyBegin(), m_names.keyEnd());
}

void DynamicUsers::takeOver(const QString &unit)
{
    m_old.remove(unit);
}

void DynamicUsers::forgetOld()
{
    for (const QString &unit : std::exchange(m_old, {}))
        release(unit);
}

std::optional<UserInfo>
DynamicUsers::take(const QString &unit, const ExecSettings &exec, const QStringList &places)
{
    const auto known = findUser(exec.user);
    const auto number = known ? std::optional(uid_t(known->uid)) : numberOf(exec.user, places);
    const auto knownGroup = findGroup(exec.group);
    const auto group = knownGroup                ? knownGroup
                       : exec.group == exec.user ? number
                                                 : numberOf(exec.group, {});
    if (!number || !group)
        return std::nullopt;
    m_old.remove(unit);
    if (!known)
        use(unit, exec.user);
    if (!knownGroup)
        use(unit, exec.group);
    UserInfo out = known.value_or(UserInfo{});
    out.name = exec.user;
    out.uid = *number;
    out.gid = *group;
    out.group = exec.group;
    return out;
}

std::optional<uid_t> DynamicUsers::numberOf(const QString &name, const QStringList &places)
{
    if (const auto found = m_numbers.constFind(name); found != m_numbers.cend())
        return *found;
    const auto give = [&](uid_t number) {
        m_numbers.insert(name, number);
        return number;
    };
    for (const QString &place : places) {
        const uid_t before = QFileInfo(place).ownerId();
        if (isDynamic(before) && isFree(before))
            return give(before);
    }
    // From where its name leads, so that it is mostly the same one.
    const uid_t first = uid_t(qHash(name, 0) % kCount);
    for (uid_t i = 0; i < kCount; ++i) {
        const uid_t number = kFirst + (first + i) % kCount;
        if (isFree(number))
            return give(number);
    }
    return std::nullopt;
}

bool DynamicUsers::isFree(uid_t number) const
{
    for (const uid_t taken : m_numbers) {
        if (taken == number)
            return false;
    }
    const QString text = QString::number(number);
    const auto known = findUser(text); // who is in no database is called like the number
    return !known || known->name == text;
}

void DynamicUsers::use(const QString &unit, const QString &name)
{
    QSet<QString> &names = m_names[unit];
    if (names.contains(name))
        return;
    names.insert(name);
    note(name);
}

bool DynamicUsers::isUsed(const QString &name) const
{
    return std::any_of(m_names.cbegin(), m_names.cend(), [&name](const QSet<QString> &names) {
        return names.contains(name);
    });
}

void DynamicUsers::note(const QString &name) const
{
    QByteArray text = QByteArray::number(m_numbers.value(name));
    for (auto it = m_names.cbegin(); it != m_names.cend(); ++it) {
        if (it->contains(name))
            text += '\n' + it.key().toUtf8();
    }
    m_notes.write(name, text);
}

void DynamicUsers::release(const QString &unit)
{
    for (const QString &name : m_names.take(unit)) {
        if (isUsed(name)) {
            note(name);
            continue;
        }
        m_numbers.remove(name);
        m_notes.remove(name);
    }
}

} // namespace qd::units
