// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/plan.h"

namespace qd::kube::controllers {

void Plan::create(Kind kind, const QJsonObject &json, const QList<Notice> &onSuccess)
{
    actions.push_back(
        {.type = Action::Type::Create, .kind = kind, .json = json, .onSuccess = onSuccess});
}

void Plan::update(const ObjectPtr &target, const QJsonObject &json, const QList<Notice> &onSuccess)
{
    if (json != target->json) {
        actions.push_back(
            {.type = Action::Type::Update, .target = target, .json = json, .onSuccess = onSuccess});
    }
}

void Plan::createInBulk(Kind kind, const QJsonObject &json)
{
    addBulk({.type = Action::Type::Create, .kind = kind, .json = json});
}

void Plan::updateInBulk(const ObjectPtr &target, const QJsonObject &json)
{
    if (json != target->json)
        addBulk({.type = Action::Type::Update, .target = target, .json = json});
}

void Plan::remove(const ObjectPtr &target, DeleteOptions::Propagation propagation)
{
    addBulk({.type = Action::Type::Remove, .target = target, .propagation = propagation});
}

void Plan::createPod(const QJsonObject &json)
{
    addBulk({.type = Action::Type::Create, .kind = Kind::Pod, .json = json, .podEvents = true});
}

void Plan::removePod(const ObjectPtr &pod)
{
    addBulk({.type = Action::Type::Remove, .target = pod, .podEvents = true});
}

void Plan::addBulk(Action action)
{
    action.bulk = true;
    if (!isFull())
        actions.push_back(std::move(action));
}

} // namespace qd::kube::controllers
