using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes.Volumes;

internal sealed record VolumeUsage(long CapacityBytes, long UsedBytes, long AvailableBytes, long Inodes, long FreeInodes)
{
    /// <summary>Gets the capacity without the space that is reserved for root.</summary>
    public long UsableBytes => UsedBytes + AvailableBytes;

    public long UsedInodes => Inodes - FreeInodes;
}

/// <summary>Reads volume statistics from the kubelet of the agent's own node, which requires <c>get</c> on <c>nodes/stats</c>.</summary>
internal static class KubeletClient
{
    /// <summary>The kubelet measures volumes every 1 to 2 minutes, and keeps serving the last result while a mount hangs.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Returns the usage by claim name. The kubelet omits a volume if its driver reports an error or no statistics, and
    /// omits a pod that has no running container (kubernetes/kubernetes#141350).
    /// </summary>
    public static async Task<Dictionary<string, VolumeUsage>> ReadVolumesAsync(
        IPEndPoint endpoint, ApplicationContext context, CancellationToken cancellationToken)
    {
        var url = new Uri($"https://{endpoint}/stats/summary");

        // By default, the kubelet's certificate is self-signed and unreadable without root. The connection does not leave the node.
        var target = new ApplicationTarget("kubelet", KubernetesReader.Type, [ApplicationAddress.FromUrl(url)])
        {
            Token = new Secret($"file:{context.ServiceAccountDirectory}/token"),
            Tls = new ApplicationTls(SkipVerify: true),
        };
        using var http = new ApplicationHttpClient(target, context) { FollowsRedirects = false };
        using var response = await http.SendAsync(url, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
        if (response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
        {
            throw new ApplicationStatusException(ApplicationStatus.LoginRefused(
                "access denied; apply packaging/kubernetes/rbac.yaml and enable the kubelet's webhook authentication"));
        }

        http.EnsureSuccess(response);
        var volumes = new Dictionary<string, VolumeUsage>(StringComparer.Ordinal);
        var now = context.Time.GetUtcNow();
        var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await new ListPageParser(AddPod, "pods").ParseAsync(stream, cancellationToken).ConfigureAwait(false);
        return volumes;

        void AddPod(JsonElement pod)
        {
            foreach (var volume in pod.GetItems("volume"))
            {
                var claim = volume.Get("pvcRef");
                var isStale = now - volume.GetTime("time") > MaxAge;
                if (claim.ValueKind == JsonValueKind.Object && !isStale && ParseUsage(volume) is { } usage)
                {
                    volumes[PodClaims.FormatName(claim.GetText("namespace"), claim.GetText("name"))] = usage;
                }
            }
        }
    }

    /// <summary>Returns null for a raw block volume, which has only a capacity.</summary>
    private static VolumeUsage? ParseUsage(JsonElement volume)
    {
        // CephFS has no inode limit, but ceph-csi 3.5 to 3.7 reports 0 free inodes and a used count that exceeds the total by one.
        var inodes = GetCount("inodesUsed") > GetCount("inodes") ? 0 : GetCount("inodes");
        var usage = new VolumeUsage(
            GetCount("capacityBytes"), GetCount("usedBytes"), GetCount("availableBytes"), inodes, GetCount("inodesFree"));
        return usage.UsableBytes > 0 ? usage : null;

        // Elastic file systems report 8 EiB. The limit keeps sums within 64 bits.
        long GetCount(string name) =>
            volume.Get(name) is { ValueKind: JsonValueKind.Number } value ? (long)Math.Clamp(value.GetDouble(), 0, 1L << 60) : 0;
    }
}
