// SPDX-License-Identifier: GPL-3.0-or-later
// The part of PodWorker that gets the images of its containers.
#include "agent/containers/images/engine/reference.h"
#include "agent/kube/kubelet/pod_worker.h"
#include "shared/async/async.h"
#include "shared/formats/kube/image_pins.h"
#include "shared/formats/tree/tool.h"
#include "shared/os/files.h"

#include <QFile>

namespace qd::kube::kubelet {
namespace {

Result<void> createToolImage(const QString &root, const QString &monitor)
{
    QD_TRY(makeDirectory(root, 0755));
    const QString program = root + tree::kToolPath;
    if (QFile file(monitor); !QFile::exists(program) && !file.copy(program))
        return fail(code::io, "Cannot copy " + monitor + ": " + file.errorString());
    return {};
}

/// Empty if the container follows its tag. The pin of an imported image has no manifest.
Task<QString>
bindingPin(images::ImageService *store, QJsonObject pod, QString image, QString policy)
{
    const QString pin = imagePinsOf(pod).value(image).toString();
    if (holdsImages(pod))
        co_return pin;
    if (!pin.contains(u' ') || policy == u"Always")
        co_return QString();
    QD_CO_TRY_ASSIGN(pulled, co_await store->replacementOf(image, pin));
    if (!pulled->isEmpty())
        co_return pulled;
    if (restartStampOf(pod) == u"never")
        co_return pin;
    const api::PinRequest request{image, "Never", pin}; // the name may now be an imported one
    const auto now = co_await store->resolve(request);
    co_return now && !now->pin.contains(u' ') ? now->pin : pin;
}

} // namespace

Task<> PodWorker::pull(QJsonObject container)
{
    const QString name = stringAt(container, "name");
    const QString image = stringAt(container, "image");
    const QString policy = stringAt(container, "imagePullPolicy");
    if (image == QLatin1String(tree::kToolImage)) {
        const QString root = m_paths.state + "/tool";
        QD_CO_TRY(co_await inWorker(
            m_services.workers, createToolImage, root, m_services.layout.monitorProgram));
        m_pulled.insert(name, {.rootDirectory = root});
        co_return {};
    }
    if (const auto reference = images::parseReference(image); !reference)
        co_return fail("InvalidImageName", reference.error().text());
    if ((usesCheckpoint() || m_node.autonomy.isAlone) && useSavedImage(name, image))
        co_return {};
    Result<images::UnpackedImage> unpacked = fail(code::notFound, {});
    QD_CO_TRY_ASSIGN(binding, co_await bindingPin(&m_node.images, inputs().pod, image, policy));
    if (!binding->isEmpty()) {
        const auto allowed =
            policy == u"Never" ? images::PullPolicy::Never : images::PullPolicy::Missing;
        const images::RegistryAuths credentials = pullCredentials(inputs());
        unpacked = co_await m_node.images.prepareWith(image, allowed, credentials, *binding);
        if (!unpacked && unpacked.error().code == code::notFound)
            record({true, "FailedPull", "Using the tag's image: " + unpacked.error().text(), name});
    }
    if (policy != u"Always" && !unpacked && unpacked.error().code == code::notFound)
        unpacked = co_await m_node.images.prepare(image, images::PullPolicy::Never);
    if (unpacked) {
        record(
            {false, "Pulled",
             QStringLiteral("Container image \"%1\" already present on machine").arg(image), name});
    } else if (policy == u"Never" && unpacked.error().code == code::notFound) {
        co_return fail(
            "ErrImageNeverPull",
            QStringLiteral("Container image \"%1\" is not present with pull policy of Never")
                .arg(image));
    } else if (unpacked.error().code == code::notFound) {
        record({false, "Pulling", QStringLiteral("Pulling image \"%1\"").arg(image), name});
        const qint64 beganMs = m_node.context.clock.monotonicMs();
        const images::RegistryAuths credentials = pullCredentials(inputs());
        unpacked =
            co_await m_node.images.prepareWith(image, images::PullPolicy::Always, credentials);
        const QString seconds =
            QString::number(double(m_node.context.clock.monotonicMs() - beganMs) / 1000);
        if (unpacked)
            record(
                {false, "Pulled",
                 QStringLiteral("Successfully pulled image \"%1\" in %2s").arg(image, seconds),
                 name});
    }
    if (!unpacked && useSavedImage(name, image)) {
        record({true, "FailedPull", "Using the previous image: " + unpacked.error().text(), name});
        co_return {};
    }
    const QString deployed = imagePinsOf(inputs().pod).value(image).toString().section(u' ', 0, 0);
    if (!unpacked && !deployed.isEmpty()) { // a failover must not need the registry
        auto local = m_node.images.findUnpacked(deployed, image);
        const QString choice = local ? "Using the deployed image: " : "Using the tag's image: ";
        if (!local && policy != u"Always")
            local = co_await m_node.images.prepare(image, images::PullPolicy::Never);
        if (local) {
            record({true, "FailedPull", choice + unpacked.error().text(), name});
            unpacked = local;
        }
    }
    if (!unpacked)
        co_return fail("ErrImagePull", unpacked.error().text());
    m_pulled.insert(name, *unpacked);
    co_return {};
}

} // namespace qd::kube::kubelet
