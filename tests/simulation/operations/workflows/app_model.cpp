// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/app_model.h"

#include "agent/kube/kinds/ingress.h"
#include "agent/operations/deployments/service.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/deployment/steps.h"
#include "tests/simulation/operations/agent.h"

namespace qd::opsim::apps {
namespace {

using kube::Kind;
using kube::stringAt;

struct OrderRecord {
    deploy::Execution run;
    QD_FIELDS(run)
};

[[noreturn]] void broken(int rule, const QString &what)
{
    violated(QStringLiteral("rule %1: %2").arg(rule).arg(what));
}

QList<int> tokensAt(const QString &directory)
{
    QList<int> tokens;
    for (const QByteArray &row : rowsIn(directory).split('>'))
        tokens += row.mid(1).toInt();
    tokens.removeAll(0);
    return tokens;
}

/// Only an agent can decrypt the Secrets.
kube::StringMap variablesIn(const QJsonObject &pod, const Agent &agent)
{
    QList<QJsonObject> secrets;
    for (const kube::ObjectPtr &each : agent.cache.state().inNamespace(Kind::Secret, "blog"))
        secrets += each->json;
    const QJsonObject workload{{"kind", "Deployment"}, {"spec", QJsonObject{{"template", pod}}}};
    kube::StringMap values;
    for (const QJsonObject &row : applications::variablesOf(workload, secrets))
        values.insert(stringAt(row, "name"), stringAt(row, "value"));
    return values;
}

QMap<QString, bool> servedHosts()
{
    QMap<QString, bool> hosts;
    for (const kube::ObjectPtr &each :
         world().objects().inNamespace(kube::kinds::kIngress, "blog")) {
        const QString host = stringAt(kube::objectsAt(each->json, "spec.rules").value(0), "host");
        const bool isLocked = !kube::annotationOf(each->json, "quarterdeck/auth-secret").isEmpty();
        hosts[host] = isLocked && hosts.value(host, true);
    }
    return hosts;
}

/// The keys whose values differ.
template <class Value>
QStringList changedKeys(const QMap<QString, Value> &one, const QMap<QString, Value> &other)
{
    QStringList keys = one.keys() + other.keys();
    keys.removeIf([&](const QString &key) {
        return one.contains(key) && other.contains(key) && one[key] == other[key];
    });
    return keys;
}

void checkPlan(const QString &plan, const View &before, const View &after)
{
    QStringList names = changedKeys(before.hosts, after.hosts);
    for (const QString &role : changedKeys(before.services, after.services)) {
        const Service old = before.services.value(role);
        const Service now = after.services.value(role);
        names << old.name << now.name;
        if (old.name == now.name)
            names += changedKeys(old.variables, now.variables);
    }
    for (const QString &name : std::as_const(names)) {
        if (!plan.contains(name))
            broken(5, name + " has changed, but the plan was: " + plan);
    }
}

} // namespace

View View::now()
{
    const kube::State &state = world().objects();
    const Agent &leader = *world().machines.at(world().leader()).agent;
    View view{{}, servedHosts(), !state.inNamespace(kube::kinds::kClaim, "blog").empty()};
    for (const kube::ObjectPtr &each : state.inNamespace(Kind::Deployment, "blog")) {
        const QString role = each->key.name.section(u'-', 0, 0);
        if (view.services.contains(role))
            broken(2, each->key.name + " is deployed beside " + view.nameOf(role));
        view.services[role] = {
            each->key.name, kube::integerAt(each->json, "spec.replicas"),
            variablesIn(kube::objectAt(each->json, "spec.template"), leader)};
    }
    return view;
}

std::optional<QList<deploy::Deployment>> storedOrders()
{
    constexpr api::RecordFormat format{"a deployment", 1, 4 << 20};
    const int leader = world().leader();
    const Agent *const agent = leader < 0 ? nullptr : world().machines.at(leader).agent;
    if (!agent || agent->rawStore.applied() != world().log.truth.applied())
        return std::nullopt;

    QList<deploy::Deployment> orders;
    const auto records = agent->store.getLocal({deployments::kRecordRoot + "/blog"});
    for (const store::Node &node : records.value_or(store::Event()).node.children)
        orders += format.decode<OrderRecord>(node.value).value().run.deployment;
    return orders;
}

QList<int> Model::presentTokens()
{
    const auto volume = volumes::findVolume(world().objects(), "blog/data");
    for (const ListedCopy &copy : listedCopies()) {
        if (volume && copy.place == ListedCopy::Current && copy.name == (*volume)->key.name)
            return tokensAt(copy.directory);
    }
    return {};
}

bool Model::isSteady() const
{
    qint64 missing = 0;
    for (const kube::ObjectPtr &each : world().objects().inNamespace(Kind::Deployment, "blog")) {
        if (each->deleting || deploy::statusOf(each->json).state != deploy::Status::Done)
            return false;
        missing += kube::integerAt(each->json, "spec.replicas");
    }
    return missing == containers().size() &&
           std::ranges::all_of(containers(), [this](const Container &each) {
               return each.mounts.isEmpty() || m_passwords.contains(each.pod->uid);
           });
}

void Model::runContainer(const Container &container)
{
    checkAlways();
    if (container.mounts.isEmpty())
        return;
    const QString &uid = container.pod->uid;
    if (!m_passwords.contains(uid)) {
        const QString password =
            variablesIn(container.pod->json, *currentMachine().agent)[kPassword];
        if (password.isEmpty()) // a kubelet waits for the Secret
            return;
        m_passwords.insert(uid, password);
        const QList<int> found = tokensAt(container.mounts[0].path());
        const int last = found.value(found.size() - 1);
        if (last > 0 && m_writtenWith[last] != password && !m_rekeyed.contains(last))
            m_wrongPassword = "data of " + m_writtenWith[last] + " has run with " + password;
    }

    m_tokens.write(container);
    const int token = int(m_tokens.count());
    m_writtenWith.insert(token, m_passwords[uid]);
    for (const QString &host : std::as_const(m_locked))
        m_private[host] += token;
}

void Model::checkAlways()
{
    QHash<QString, QString> writers;
    for (const Container &container : std::as_const(containers())) {
        for (const Mount &mount : container.mounts) {
            if (writers.contains(mount.source))
                broken(2, container.pod->key.name + " writes beside " + writers[mount.source]);
            writers.insert(mount.source, container.pod->key.name);
            m_mounted += mount.source.section(u'/', -1);
        }
    }
    for (const auto &[host, isLocked] : servedHosts().asKeyValueRange()) {
        if (!isLocked && m_locked.contains(host))
            broken(4, host + " has lost its password");
    }
    if (std::exchange(m_checkedChanges, fileChanges()) == fileChanges())
        return;
    if (const int token = m_tokens.firstDestroyed())
        broken(1, QStringLiteral("the last copy of the token %1 was removed").arg(token));
}

void Model::unlock(const QString &host)
{
    m_locked.remove(host);
    m_private.remove(host);
}

void Model::checkPassword(const Promise &promise, int lastToken)
{
    QStringList lines = promise.output + promise.plan.value_or(QString()).split(u'\n');
    // These name the variable, but promise that it does not differ.
    lines.removeIf([](const QString &line) {
        return line.startsWith(u"Settings that stay") || line.startsWith(u"These get the values");
    });
    if (!lines.filter(kPassword).isEmpty())
        m_rekeyed += lastToken; // the data may run only after a later command
    else if (!m_wrongPassword.isEmpty())
        broken(3, m_wrongPassword + "; the user saw: " + lines.join("; "));
    m_wrongPassword.clear();
}

void Model::checkCommand(const Promise &promise, const View &before, const View &after)
{
    const QList<int> tokens = presentTokens();
    if (!promise.replacesData && m_lastToken > 0 && !tokens.contains(m_lastToken))
        broken(1, QStringLiteral("the volume no longer has the token %1").arg(m_lastToken));

    m_lastToken = tokens.value(tokens.size() - 1);
    checkPassword(promise, m_lastToken);

    if (!after.hasClaim)
        m_locked.clear();
    for (const auto &[host, isLocked] : after.hosts.asKeyValueRange()) {
        if (isLocked)
            m_locked += host;
        else if (m_private.value(host).intersects({tokens.begin(), tokens.end()}))
            broken(4, host + " serves data without the password that it had");
    }
    if (promise.plan)
        checkPlan(*promise.plan, before, after);
}

void Model::checkKeptData(const QList<QJsonObject> &points) const
{
    QSet<QString> offered;
    for (const QJsonObject &point : points) {
        if (matchesWhole(stringAt(point, "kind"), "displaced|removal") &&
            !kube::arrayAt(point, "ways").isEmpty())
            offered += stringAt(point, "id");
    }

    // Copies that end with the same token hold the same state.
    QSet<int> states;
    const QList<int> displaced = m_tokens.displaced();
    for (const ListedCopy &copy : listedCopies()) {
        // The download of an abandoned restore can be fenced too, but was never the volume's data.
        if (copy.place == ListedCopy::Fenced &&
            !m_mounted.contains(copy.directory.section(u'/', -1)))
            continue;
        const QList<int> tokens = tokensAt(copy.directory);
        if (!tokens.isEmpty() && displaced.contains(tokens.last()))
            states += tokens.last();
    }
    if (offered.size() < states.size())
        broken(
            1, QStringLiteral("the timeline offers %1 of %2 replaced states of the data")
                   .arg(offered.size())
                   .arg(states.size()));
}

} // namespace qd::opsim::apps
