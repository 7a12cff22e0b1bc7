using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes.Volumes;

/// <param name="Name">The name of the PersistentVolume for a claim, or the name in the pod for any other volume.</param>
/// <param name="HostMount">The host file system that contains the directory of a <c>local</c> volume, or null.</param>
internal sealed record VolumeMount(string Name, bool IsNfs, Mount? HostMount);

/// <summary>Finds the kubelet's volume mounts, whose paths end with <c>pods/UID/volumes/kubernetes.io~PLUGIN/NAME[/mount]</c>.</summary>
internal static class VolumeMounts
{
    private const string PluginPrefix = "kubernetes.io~";

    /// <summary>
    /// Returns the volumes by pod UID. A hostPath volume has no mount, because it is a directory of a file system that the agent measures
    /// directly.
    /// </summary>
    /// <param name="mountInfo">The content of /proc/self/mountinfo.</param>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public static ILookup<string, VolumeMount> Parse(ReadOnlySpan<byte> mountInfo, string root)
    {
        var hostMounts = MountTable.Parse(mountInfo, root).FindAll(mount => mount is { IsTransient: false, CanBlockIndefinitely: false });
        var volumes = new Dictionary<(string PodUid, string Name), VolumeMount>();
        foreach (var line in Encoding.UTF8.GetString(mountInfo).Split('\n'))
        {
            if (line.Split(' ') is not [_, _, var device, var directory, var mountpoint, ..] fields || IsElasticFileSystem(fields))
            {
                continue;
            }

            var segments = mountpoint.Split('/');
            var index = Array.FindIndex(segments, segment => segment.StartsWith(PluginPrefix, StringComparison.Ordinal));
            if (index >= 3 && segments[(index - 3)..] is ["pods", var podUid, "volumes", var plugin, var name, ..]
                && plugin[PluginPrefix.Length..] is not ("secret" or "configmap" or "projected" or "downward-api" or "empty-dir"))
            {
                var isLocalDirectory = plugin[PluginPrefix.Length..] == "local-volume" && directory != "/";
                var hostMount = isLocalDirectory ? hostMounts.Find(mount => mount.DeviceNumber == device) : null;
                volumes[(podUid, name)] = new VolumeMount(name, IsNfs: fields is [.., "nfs" or "nfs4", _, _], hostMount);
            }
        }

        return volumes.ToLookup(volume => volume.Key.PodUid, volume => volume.Value, StringComparer.Ordinal);
    }

    /// <summary>Amazon EFS cannot fill up, and its driver reports no usage by default. With TLS, its source is a local proxy.</summary>
    private static bool IsElasticFileSystem(string[] fields) => fields is [.., "nfs4", var source, _]
        && (source.StartsWith("127.0.0.1:/", StringComparison.Ordinal) || source.Contains(".efs.", StringComparison.Ordinal));
}
