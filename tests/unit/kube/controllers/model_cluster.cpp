// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/unit/kube/controllers/model_cluster.h"

#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::simulation {

QJsonObject json(QByteArray text)
{
    return parseJsonObject(text.replace('\'', '"')).value();
}

QJsonObject workload(Kind kind, const QString &name, const QByteArray &spec)
{
    const QJsonObject labels{{"app", name}};
    QJsonObject object{{"kind", resourceOf(kind).kindName}, {"spec", json(spec)}};
    setAt(object, "metadata.name", name);
    setAt(object, "spec.template.metadata.labels", labels);
    setAt(object, "spec.template.spec.containers", valueAt(barePod({}, {}), "spec.containers"));
    if (kind == Kind::ReplicationController)
        setAt(object, "spec.selector", labels);
    else if (kind != Kind::Job)
        setAt(object, "spec.selector.matchLabels", labels);
    else if (stringAt(object, "spec.template.spec.restartPolicy").isEmpty())
        setAt(object, "spec.template.spec.restartPolicy", "Never");
    return object;
}

QJsonObject barePod(const QString &name, const QString &app)
{
    QJsonObject pod = json("{'kind':'Pod','spec':{'containers':[{'name':'main','image':'v1'}]}}");
    setAt(pod, "metadata.name", name);
    setAt(pod, "metadata.labels.app", app);
    return pod;
}

Key inDefault(Kind kind, const QString &name)
{
    return {kind, "default", name};
}

bool isActive(const ObjectPtr &pod)
{
    return !pod->deleting && !isPodTerminal(pod->json);
}

bool isServing(const ObjectPtr &pod)
{
    return isActive(pod) && isPodReady(pod->json);
}

Cluster::Cluster(quint64 seed, int nodes)
    : random(seed)
{
    create(json("{'kind':'Namespace','metadata':{'name':'default'}}"));
    for (int i = 1; i <= nodes; ++i)
        addNode("node-" + QString::number(i));
    changeLeader();
}

void Cluster::after(qint64 maxDelayMs, std::function<void()> step)
{
    m_steps.emplace(m_nowMs + 1 + qint64(random.below(maxDelayMs)), std::move(step));
}

void Cluster::run(qint64 durationMs)
{
    const qint64 endMs = m_nowMs + durationMs;
    for (int count = 0; !m_steps.empty() && m_steps.begin()->first <= endMs; ++count) {
        if (count == 300'000)
            return problems.append("The controllers do not come to rest");
        auto step = m_steps.extract(m_steps.begin());
        m_nowMs = step.key();
        step.mapped()();
    }
    m_nowMs = endMs;
}

void Cluster::changeLeader(qint64 overlapMs)
{
    if (!m_leaders.empty() && overlapMs == 0)
        m_leaders.back().manager.reset();
    else if (!m_leaders.empty())
        after(overlapMs, [old = &m_leaders.back()] { old->manager.reset(); });
    Leader &leader = m_leaders.emplace_back(Leader{state, m_log.size()});
    leader.manager = std::make_unique<controllers::Manager>(leader.cache, *this);
    wake(leader, m_nowMs);
}

void Cluster::wake(Leader &leader, qint64 atMs)
{
    atMs = std::max(atMs, m_nowMs);
    if (leader.wakeMs >= 0 && leader.wakeMs <= atMs)
        return;
    leader.wakeMs = atMs;
    m_steps.emplace(atMs, [this, &leader] {
        if (!leader.manager || leader.wakeMs != m_nowMs)
            return;
        leader.wakeMs = -1;
        const auto output = leader.manager->advance();
        for (const auto &event : output.events)
            events.append(event.notice.reason + ": " + event.notice.message);
        for (const auto &request : output.requests)
            after(4, [this, &leader, request] { serve(leader, request); });
        if (output.wakeMs)
            wake(leader, *output.wakeMs);
    });
}

void Cluster::catchUp(Leader &leader, size_t length)
{
    for (; leader.manager && leader.applied < length; ++leader.applied) {
        const Change &change = m_log[leader.applied];
        if (change.after)
            leader.cache.put(change.after);
        else
            leader.cache.remove(change.before->key);
        leader.manager->observe(change);
    }
    wake(leader, m_nowMs);
}

void Cluster::serve(Leader &leader, const controllers::Manager::Request &request)
{
    if (!leader.manager)
        return;
    Result<ObjectPtr> result = fail(code::noLeader, "No leader");
    if (int(random.below(100)) >= faults.failedWrites)
        result = perform(request.action);
    if (int(random.below(100)) < faults.lostResponses)
        result = fail(code::unknownOutcome, "The response was lost");
    after(4, [this, &leader, result, id = request.id, length = m_log.size()] {
        catchUp(leader, result ? length : 0);
        if (leader.manager)
            leader.manager->complete(id, result);
    });
}

Result<ObjectPtr> Cluster::perform(const Action &action)
{
    if (action.type == Action::Type::Sync)
        return nullptr;
    ++writes[action.target ? action.target->key.kind : action.kind];
    if (const auto admitted = admit ? admit(action) : Result<void>(); !admitted)
        return fail(admitted.error());
    m_byController = true;
    const auto reset = qScopeGuard([this] { m_byController = false; });
    if (action.type == Action::Type::Create) {
        const auto created = tryCreate(action.kind, action.json);
        if (!created &&
            (hasReason(created.error(), "Invalid") || hasReason(created.error(), "BadRequest")))
            problems.append(created.error().text());
        return created;
    }
    const Object &target = *action.target;
    return write(target.key, [&](const registry::Inputs &in) -> Result<registry::Decision> {
        if (action.type == Action::Type::Remove) {
            return decideDelete(
                in, {action.propagation, std::nullopt, target.uid, target.resourceVersion});
        }
        if (in.current && in.current->resourceVersion != target.resourceVersion)
            return fail(conflictError(target.key, "modified"));
        return decideMutation(in, target.uid, [&](QJsonObject &object) {
            object = action.json;
            return Result<void>();
        });
    });
}

Result<ObjectPtr> Cluster::write(const Key &key, const Decide &decide)
{
    using Store = registry::Decision::Action;
    const ObjectPtr before = state.find(key);
    registry::Taken taken;
    for (const auto &service : state.all(Kind::Service))
        taken.add(service.second->json);
    const auto decision = decide({state, key, before, wallUs() / 1000, random, taken});
    if (!decision)
        return fail(decision.error());
    if (decision->action == Store::None)
        return before;
    Change change{m_log.size() + 1, before, nullptr};
    if (decision->action == Store::Put)
        state.put(change.after = makeObject(key.kind, decision->object, change.revision));
    else
        state.remove(key);
    m_log.push_back(change);
    for (Leader &leader : m_leaders) {
        if (leader.manager)
            after(1 + faults.maxLagMs, [this, &leader, n = m_log.size()] { catchUp(leader, n); });
    }
    if (key.kind == Kind::Pod && kubeletsRun)
        driveKubelet(change);
    if (onChange)
        onChange(change, m_byController);
    return change.after;
}

void Cluster::driveKubelet(const Change &change)
{
    const ObjectPtr pod = change.after;
    if (!change.before) {
        after(50, [this, pod] { startPod(pod->key); });
    } else if (pod && pod->deleting && !change.before->deleting) {
        after(1000, [this, pod] {
            if (stringAt(get(pod->key), "metadata.uid") == pod->uid)
                remove(pod->key, Propagation::Default, 0);
        });
    }
}

void Cluster::startPod(const Key &key)
{
    const ObjectPtr pod = state.find(key);
    if (!pod || !isActive(pod))
        return;
    const QJsonArray terms = arrayAt(
        pod->json, "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution."
                   "nodeSelectorTerms");
    const auto nodes = list(Kind::Node);
    const QString node = terms.isEmpty() ? nodes[m_addresses % nodes.size()]->key.name
                                         : terms[0]["matchFields"][0]["values"][0].toString();
    const int address = ++m_addresses;
    edit(key, [&](QJsonObject &object) {
        setAt(object, "spec.nodeName", node);
        setAt(object, "status.phase", "Running");
        setAt(
            object, "status.podIP",
            QStringLiteral("10.1.%1.%2").arg(address / 256).arg(address % 256));
    });
    if (arrayAt(pod->json, "spec.containers").at(0)["image"] != "broken")
        after(1000, [this, key] { setReady(key, true); });
}

void Cluster::setReady(const Key &pod, bool ready)
{
    edit(pod, [&](QJsonObject &object) {
        const char *status = ready && !isPodTerminal(object) ? "True" : "False";
        setCondition(object, {{"type", "Ready"}, {"status", status}}, wallUs() / 1000);
    });
}

void Cluster::finishPod(const ObjectPtr &pod, bool succeeded)
{
    edit(pod->key, [&](QJsonObject &object) {
        QJsonObject container;
        setAt(container, "state.terminated.finishedAt", formatTime(wallUs() / 1000));
        setAt(object, "status.containerStatuses", QJsonArray{container});
        setAt(object, "status.phase", succeeded ? "Succeeded" : "Failed");
        setCondition(object, {{"type", "Ready"}, {"status", "False"}}, wallUs() / 1000);
    });
}

Result<ObjectPtr> Cluster::tryCreate(Kind kind, QJsonObject object)
{
    if (stringAt(object, "metadata.name").isEmpty()) {
        const QString prefix = stringAt(object, "metadata.generateName");
        setAt(object, "metadata.name", registry::generateName(prefix, random));
    }
    return write(keyOf(kind, object), [&](const auto &in) { return decideCreate(in, object, {}); });
}

ObjectPtr Cluster::create(QJsonObject object)
{
    const Resource &resource = *findResource(stringAt(object, "kind"));
    if (resource.has(Resource::Namespaced) && stringAt(object, "metadata.namespace").isEmpty())
        setAt(object, "metadata.namespace", "default");
    const auto created = tryCreate(resource.kind, object);
    if (!created)
        problems.append(created.error().text());
    return created.value_or(nullptr);
}

void Cluster::patch(const Key &key, const QByteArray &mergePatch)
{
    const auto patched = write(key, [&](const auto &in) {
        return decidePatch(in, PatchType::Merge, json(mergePatch), {});
    });
    if (!patched)
        problems.append(patched.error().text());
}

void Cluster::setImage(const Key &key, const QString &image)
{
    patch(
        key, "{'spec':{'template':{'spec':{'containers':[{'name':'main','image':'" +
                 image.toUtf8() + "'}]}}}}");
}

void Cluster::edit(const Key &key, const std::function<void(QJsonObject &)> &change)
{
    const Mutation mutation = [&](QJsonObject &object) {
        change(object);
        return Result<void>();
    };
    ignore(write(key, [&](const auto &in) { return decideMutation(in, {}, mutation); }));
}

void Cluster::remove(const Key &key, Propagation propagation, int grace)
{
    DeleteOptions options{propagation};
    if (grace >= 0)
        options.gracePeriodSeconds = grace;
    ignore(write(key, [&](const auto &in) { return decideDelete(in, options); }));
}

void Cluster::addNode(const QString &name)
{
    create({{"kind", "Node"}, {"metadata", QJsonObject{{"name", name}}}});
}

void Cluster::loseNode(const QString &name)
{
    remove({Kind::Node, {}, name});
    for (const ObjectPtr &pod : state.podsOnNode(name))
        remove(pod->key, Propagation::Default, 0);
}

QJsonObject Cluster::get(const Key &key) const
{
    const ObjectPtr object = state.find(key);
    return object ? object->json : QJsonObject();
}

std::vector<ObjectPtr> Cluster::list(Kind kind, const QString &app) const
{
    std::vector<ObjectPtr> objects;
    for (const auto &[key, object] : state.all(kind)) {
        if (app.isEmpty() || object->labels.value("app") == app)
            objects.push_back(object);
    }
    return objects;
}

int Cluster::countPods(const QString &app, bool (*predicate)(const ObjectPtr &)) const
{
    return int(std::ranges::count_if(list(Kind::Pod, app), predicate));
}

QStringList Cluster::inSlices(const QString &service, const char *condition) const
{
    QStringList names;
    for (const ObjectPtr &slice : list(Kind::EndpointSlice)) {
        for (const QJsonObject &endpoint : objectsAt(slice->json, "endpoints")) {
            if (slice->labels.value("kubernetes.io/service-name") == service &&
                endpoint["conditions"][condition].toBool())
                names.append(stringAt(endpoint, "targetRef.name"));
        }
    }
    names.sort();
    return names;
}

QStringList Cluster::inEndpoints(const QString &service, const char *list) const
{
    QStringList names;
    for (const auto &subset : objectsAt(get(inDefault(Kind::Endpoints, service)), "subsets")) {
        for (const QJsonObject &address : objectsAt(subset, list))
            names.append(stringAt(address, "targetRef.name"));
    }
    names.sort();
    return names;
}

} // namespace qd::kube::simulation
