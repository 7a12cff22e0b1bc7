namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes.Volumes;

/// <summary>Finds the kubelet's volume mounts, whose paths end with <c>pods/UID/volumes/kubernetes.io~PLUGIN/NAME[/mount]</c>.</summary>
internal static class VolumeMounts
{
    private const string PluginPrefix = "kubernetes.io~";

    /// <summary>
    /// Returns the volume names by pod UID. A claim is mounted under the name of its PersistentVolume, and any other volume under its
    /// name in the pod. A hostPath volume has no mount, because it is a directory of a file system that the agent measures directly.
    /// </summary>
    /// <param name="mountInfo">The lines of /proc/self/mountinfo.</param>
    public static ILookup<string, string> Parse(IEnumerable<string> mountInfo)
    {
        var volumes = new HashSet<(string PodUid, string Name)>();
        foreach (var line in mountInfo)
        {
            if (line.Split(' ') is not [_, _, _, _, var mountpoint, ..] fields || IsElasticFileSystem(fields))
            {
                continue;
            }

            var segments = mountpoint.Split('/');
            var index = Array.FindIndex(segments, segment => segment.StartsWith(PluginPrefix, StringComparison.Ordinal));
            if (index >= 3 && segments[(index - 3)..] is ["pods", var podUid, "volumes", var plugin, var name, ..]
                && plugin[PluginPrefix.Length..] is not ("secret" or "configmap" or "projected" or "downward-api" or "empty-dir"))
            {
                volumes.Add((podUid, name));
            }
        }

        return volumes.ToLookup(volume => volume.PodUid, volume => volume.Name, StringComparer.Ordinal);
    }

    /// <summary>Amazon EFS cannot fill up, and its driver reports no usage by default. With TLS, its source is a local proxy.</summary>
    private static bool IsElasticFileSystem(string[] fields) => fields is [.., "nfs4", var source, _]
        && (source.StartsWith("127.0.0.1:/", StringComparison.Ordinal) || source.Contains(".efs.", StringComparison.Ordinal));
}
