// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/policy/engine/calicoctl.h"

namespace qd::policy {

/// The implementation of planCalicoCommand().
class CalicoPlanner {
public:
    explicit CalicoPlanner(const CalicoCommand &command);
    Result<CalicoPlan> plan();

private:
    // calicoctl.cpp
    Result<void> dispatch();
    Result<void> startNode();
    Result<void> stopNode();
    void showStatus();
    void showEndpoints();
    Result<void> changePools();
    /// Whether the words are `pattern`, where * is any word and a final ... is any number of words,
    /// and all options are among `options`.
    bool is(const QString &pattern, const QStringList &options = {}) const;
    void print(const QString &line) { m_plan.output += line + u'\n'; }
    void printTable(const QStringList &headings, const QList<QStringList> &rows);
    /// Conditional on the key being as it was read.
    void put(const QString &key, const QByteArray &value);
    void put(const QString &key, const QJsonObject &value);
    void remove(const QString &key);
    static tl::unexpected<Error> refuse(const QString &message);
    static tl::unexpected<Error> unknownCommand();

    // calicoctl_profiles.cpp
    Result<void> profileCommand();
    void showProfiles();
    Result<void> addProfile(const QString &name);
    Result<void> removeProfile(const QString &name);
    Result<void> changeTags(const QString &name, QStringList tags);
    Result<void> changeRule(const QString &name, Profile profile);

    // calicoctl_containers.cpp
    Result<void> containerCommand();
    Result<void> addContainer(const QString &name);
    void removeWorkload(const Workload &workload);
    Result<void> changeAddress(const QString &name, const Workload &workload);
    Result<void> changeProfiles(const Workload &workload);
    Result<Ipv4> parseAddress(const QString &text) const;
    Result<void> assign(Ipv4 address);
    void release(Ipv4 address);
    /// Plans an `ip` command in the container.
    void runInside(const QString &arguments);

    const CalicoCommand &m_command;
    const Calico m_calico;
    QStringList m_words;
    QMap<QString, QString> m_options;
    CalicoPlan m_plan;
};

} // namespace qd::policy
