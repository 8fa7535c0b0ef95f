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

} // namespace

/// The image that the pod was deployed with, or none: another version could damage its data.
Task<> PodWorker::pullPinned(QString container, QString image, QString pin, bool mayPull)
{
    const auto policy = mayPull ? images::PullPolicy::Missing : images::PullPolicy::Never;
    const images::RegistryAuths credentials = pullCredentials(inputs());
    const auto unpacked = co_await m_node.images.prepareWith(image, policy, credentials, pin);
    if (!unpacked)
        co_return fail(
            "ErrImagePull", unpacked.error().during("Cannot get the deployed image").text());
    record(
        {false, "Pulled", "Using the deployed version of the image \"" + image + u'"', container});
    m_pulled.insert(container, *unpacked);
    co_return {};
}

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
    if (const QString pin = imagePinsOf(inputs().pod).value(image).toString(); !pin.isEmpty())
        co_return co_await pullPinned(name, image, pin, policy != u"Never");

    Result<images::UnpackedImage> unpacked = fail(code::notFound, {});
    if (policy != u"Always")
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
    if (!unpacked)
        co_return fail("ErrImagePull", unpacked.error().text());
    m_pulled.insert(name, *unpacked);
    co_return {};
}

} // namespace qd::kube::kubelet
