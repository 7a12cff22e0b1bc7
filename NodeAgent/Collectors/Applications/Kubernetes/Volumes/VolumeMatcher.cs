using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes.Volumes;

/// <param name="Usage">The usage, or null if the claim cannot be measured.</param>
/// <param name="IsNfs">Whether the claim is known to be on an NFS share, whose usage can include other directories.</param>
/// <param name="HasRunningContainer">Whether any pod that uses the claim has a running container.</param>
internal sealed record VolumeStatus(VolumeUsage? Usage, bool IsNfs, bool HasRunningContainer);

/// <summary>Matches the claims of pods with the kubelet's statistics, and omits those that the node's own file systems cover.</summary>
/// <param name="ignoredClaims">Patterns for NAMESPACE/CLAIM.</param>
internal sealed class VolumeMatcher(IReadOnlyList<string> ignoredClaims)
{
    /// <summary>The capacity of a ZFS dataset changes with the usage of its pool.</summary>
    private const double CapacityTolerance = 0.01;

    private readonly HashSet<string> _measuredClaims = new(StringComparer.Ordinal);

    // A pod cannot fill a volume that it only reads, and such volumes are often full by design.
    public bool IsMonitored(VolumeClaim claim) =>
        !claim.IsReadOnly && !ignoredClaims.Any(pattern => NamePattern.Matches(pattern, claim.Name));

    public SortedDictionary<string, VolumeStatus> Match(List<PodClaims> pods, Dictionary<string, VolumeUsage> usageByClaim)
    {
        var volumes = new SortedDictionary<string, VolumeStatus>(StringComparer.Ordinal);
        foreach (var pod in pods)
        {
            var claims = pod.Claims.Except(FindClaimsOnHostFileSystems(pod, usageByClaim)).ToList();
            var mounts = pod.Mounts.FindAll(mount => mount.HostMount is null);
            var isNfs = mounts.Count > 0 && mounts.TrueForAll(mount => mount.IsNfs);

            // If every mount is measured, the other claims are hostPath or raw block volumes.
            var hasUnmeasuredMount = claims.Count(claim => usageByClaim.ContainsKey(claim.Name)) < mounts.Count;
            foreach (var name in claims.Where(IsMonitored).Select(claim => claim.Name))
            {
                if (usageByClaim.TryGetValue(name, out var usage) || hasUnmeasuredMount || _measuredClaims.Contains(name))
                {
                    var isRunning = pod.HasRunningContainer || volumes.GetValueOrDefault(name) is { HasRunningContainer: true };
                    volumes[name] = new VolumeStatus(usage, isNfs, isRunning);
                }
            }
        }

        _measuredClaims.UnionWith(usageByClaim.Keys);
        _measuredClaims.IntersectWith(volumes.Keys);
        return volumes;
    }

    /// <summary>
    /// For a <c>local</c> volume that is a directory, as by default in k3s, the kubelet reports the whole file system. Only a directory
    /// with a project quota has a capacity of its own.
    /// </summary>
    private static List<VolumeClaim> FindClaimsOnHostFileSystems(PodClaims pod, Dictionary<string, VolumeUsage> usageByClaim)
    {
        var capacities = pod.Mounts.Select(mount => mount.HostMount).OfType<Mount>().Select(GetCapacityBytes).ToList();
        var matches = pod.Claims.FindAll(claim => usageByClaim.TryGetValue(claim.Name, out var usage)
            && capacities.Exists(capacity => Math.Abs(usage.CapacityBytes - capacity) <= capacity * CapacityTolerance));

        // If more claims match than there are directories, at least one is a separate disk of the same size, so report them all.
        return matches.Count <= capacities.Count ? matches : [];
    }

    /// <summary>Returns 0 if the file system cannot be measured, in which case its claims are reported.</summary>
    private static long GetCapacityBytes(Mount mount) =>
        NativeMethods.TryGetFileSystemSize(mount.Path, out var size) ? size.Blocks * size.BlockBytes : 0;
}
