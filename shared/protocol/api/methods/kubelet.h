// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

/// The calls behind nodes/proxy and a worker's kubelet port.
namespace qd::api {

struct KubeletPageRequest {
    QString path; ///< such as "/metrics/cadvisor"
    QD_FIELDS(path)
};

struct KubeletPage {
    QString contentType;
    QByteArray body;
    QD_FIELDS(contentType, body)
};

struct KubeletAccess {
    QString nodeName;
    QString path;
    QByteArray token;
    QD_FIELDS(nodeName, path, token)
};

struct KubeletCertificateRequest {
    QString nodeName;
    QD_FIELDS(nodeName)
};

struct KubeletCertificate {
    QByteArray certificate;
    QByteArray key;
    QD_FIELDS(certificate, key)
};

inline constexpr Method<KubeletPageRequest, KubeletPage> kPodKubeletPage{
    "pod.kubeletPage", Access::Node, "Get a page of this node's kubelet API.", Effect::Read};
inline constexpr Method<KubeletAccess, void> kWorkerKubeletAccess{
    "worker.kubeletAccess", Access::Worker,
    "Fail unless a token may read a page of the worker's kubelet API.", Effect::Read};
inline constexpr Method<KubeletCertificateRequest, KubeletCertificate> kWorkerKubeletCertificate{
    "worker.kubeletCertificate", Access::Worker, "Get a certificate for the worker's kubelet port.",
    Effect::Read};

} // namespace qd::api
