using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes.Volumes;

/// <param name="Name">The namespace and the name of the PersistentVolumeClaim, such as <c>shop/data-db-0</c>.</param>
internal sealed record VolumeClaim(string Name, bool IsReadOnly);

/// <summary>The volume claims of a pod that has started.</summary>
/// <param name="Mounts">The mounted volumes. They cannot be mapped to claims, because the agent cannot read claim objects.</param>
/// <param name="HostAddress">The address of the node, or null if the pod has none yet.</param>
internal sealed record PodClaims(List<VolumeClaim> Claims, List<VolumeMount> Mounts, IPAddress? HostAddress, bool HasRunningContainer)
{
    private const int MaxNameLength = 200;

    public static string FormatName(string @namespace, string claim) => NameSanitizer.Sanitize($"{@namespace}/{claim}", MaxNameLength);

    /// <summary>Returns null if the pod has not started, has ended, or has no mounted claim.</summary>
    /// <param name="mounts">The result of <see cref="VolumeMounts.Parse"/>.</param>
    public static PodClaims? Parse(JsonElement pod, ILookup<string, VolumeMount> mounts)
    {
        var metadata = pod.Get("metadata");
        var status = pod.Get("status");
        var claimMounts = mounts[metadata.GetText("uid")].ToList();
        var claims = new List<VolumeClaim>();
        foreach (var volume in pod.Get("spec").GetItems("volumes"))
        {
            var source = volume.Get("persistentVolumeClaim");
            var claim = source.GetText("claimName");
            if (volume.Get("ephemeral").ValueKind == JsonValueKind.Object)
            {
                claim = $"{metadata.GetText("name")}-{volume.GetText("name")}";
            }

            if (claim.Length > 0)
            {
                claims.Add(new VolumeClaim(FormatName(metadata.GetText("namespace"), claim), source.IsTrue("readOnly")));
            }
            else
            {
                claimMounts.RemoveAll(mount => mount.Name == volume.GetText("name"));
            }
        }

        if (!HasStarted(status) || claims.Count == 0 || claimMounts.Count == 0)
        {
            return null;
        }

        var hostAddress = IPAddress.TryParse(status.GetText("hostIP"), out var address) ? address : null;
        var containers = status.GetItems("initContainerStatuses").Concat(status.GetItems("containerStatuses"));
        return new PodClaims(claims, claimMounts, hostAddress, containers.Any(PodState.IsRunning));
    }

    /// <summary>A pod remains pending while an init container fails, for example because its volume is full.</summary>
    private static bool HasStarted(JsonElement status) => status.GetText("phase") switch
    {
        "Running" => true,
        "Pending" => status.GetItems("initContainerStatuses").Any(container => container.GetText("containerID").Length > 0),
        _ => false,
    };
}
