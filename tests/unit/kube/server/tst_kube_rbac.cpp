// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/rbac.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::kube;

namespace {

const Requester kAnn{"ann", {}};
const QStringList kVerbs{"get", "list", "*"};
const QStringList kResources{"pods", "pods/log", "*/log", "*"};

QJsonObject roleWith(const QJsonArray &rules)
{
    return {{"metadata", QJsonObject{{"namespace", "a"}, {"name", "role"}}}, {"rules", rules}};
}

/// Binds the rules to kAnn in the namespace "a".
State stateWith(const QJsonArray &rules)
{
    QJsonObject binding = roleWith({});
    binding.insert("roleRef", QJsonObject{{"kind", "Role"}, {"name", "role"}});
    binding.insert("subjects", QJsonArray{QJsonObject{{"kind", "User"}, {"name", "ann"}}});
    State state;
    state.put(makeObject(rbac::kRole, roleWith(rules), 1));
    state.put(makeObject(rbac::kRoleBinding, binding, 2));
    return state;
}

QJsonArray randomRules(QRandomGenerator &random, int count)
{
    const auto pick = [&](const QStringList &values) {
        return QJsonArray{values[random.bounded(values.size())]};
    };
    QJsonArray rules;
    for (int i = 0; i < count; ++i) {
        QJsonObject rule{
            {"verbs", pick(kVerbs)},
            {"apiGroups", pick({"", "*"})},
            {"resources", pick(kResources)}};
        if (random.bounded(3) == 0)
            rule.insert("resourceNames", pick({"x", "y", "*"}));
        rules.append(rule);
    }
    return rules;
}

std::vector<rbac::Action> allActions()
{
    std::vector<rbac::Action> actions;
    for (const char *verb : {"get", "list", "delete"}) {
        for (const char *group : {"", "apps"}) {
            for (const char *resource : {"pods", "pods/log", "nodes", "nodes/log"}) {
                for (const char *name : {"", "x", "y", "z", "*"})
                    actions.push_back({verb, group, resource, name, "a"});
            }
        }
    }
    return actions;
}

Result<void> grant(const State &state, const QJsonArray &rules)
{
    return rbac::checkEscalation({state, {rbac::kRole, "a", "role"}, roleWith(rules), {}, &kAnn});
}

} // namespace

class KubeRbacTest : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aRoleIsAcceptedExactlyIfItAddsNothing()
    {
        QRandomGenerator random(31);
        int accepted = 0;
        for (int round = 0; round < 300; ++round) {
            const State held = stateWith(randomRules(random, 3));
            if (rbac::allows(held, kAnn, {"escalate", rbac::kGroup, "roles", "role", "a"}))
                continue;
            const QJsonArray wanted = randomRules(random, 1);
            const State granted = stateWith(wanted);
            const bool adds = std::ranges::any_of(allActions(), [&](const rbac::Action &action) {
                return rbac::allows(granted, kAnn, action) && !rbac::allows(held, kAnn, action);
            });
            QCOMPARE(grant(held, wanted).has_value(), !adds);
            accepted += adds ? 0 : 1;
        }
        QVERIFY(accepted > 30);
    }

    void aHugeRoleIsRefusedWithoutExpandingIt()
    {
        QJsonArray many;
        for (int i = 0; i < 20'000; ++i)
            many.append(QString::number(i));
        const QJsonObject rule{
            {"verbs", many}, {"apiGroups", many}, {"resources", many}, {"resourceNames", many}};
        QVERIFY(grant(State(), {rule}).error().message.contains("too many permissions"));
    }
};

QD_TEST_MAIN(KubeRbacTest)
#include "tst_kube_rbac.moc"
