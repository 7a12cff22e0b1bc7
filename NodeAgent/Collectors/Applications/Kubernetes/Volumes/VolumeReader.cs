namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes.Volumes;

/// <param name="Volumes">The usage by claim name, which is null if a claim cannot be measured. Null if the claims are unknown.</param>
/// <param name="Error">The reason why no volume could be measured, or null.</param>
internal sealed record VolumeReading(SortedDictionary<string, VolumeUsage?>? Volumes, string? Error);

/// <summary>Matches the volume claims that are mounted on a node with the kubelet's statistics.</summary>
/// <param name="ignoredClaims">Patterns for NAMESPACE/CLAIM.</param>
internal sealed class VolumeReader(string nodeName, int kubeletPort, IReadOnlyList<string> ignoredClaims, ApplicationContext context)
{
    public const string PortKey = "monitor.agent.kubelet-port";
    public const string IgnoredClaimsKey = "monitor.agent.kubernetes-ignored-claims";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(45);

    /// <summary>Reports errors in the result instead of throwing. A node without volumes sends no request.</summary>
    public async Task<VolumeReading> ReadAsync()
    {
        using var timeout = new CancellationTokenSource(Timeout, context.Time);
        List<PodClaims> pods;
        try
        {
            pods = await ListPodsAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            return new VolumeReading(null, $"cannot list volume claims: {Describe(e)}");
        }

        if (!pods.Exists(pod => pod.Claims.Exists(IsMonitored)))
        {
            return new VolumeReading([], null);
        }

        var endpoint = new IPEndPoint(pods[0].HostAddress ?? IPAddress.Loopback, kubeletPort);
        try
        {
            var usage = await KubeletClient.ReadVolumesAsync(endpoint, context, timeout.Token).ConfigureAwait(false);
            return new VolumeReading(Match(pods, usage), null);
        }
        catch (Exception e)
        {
            return new VolumeReading(Match(pods, []), $"cannot read volume usage from the kubelet at {endpoint}: {Describe(e)}");
        }

        string Describe(Exception error) =>
            (timeout.IsCancellationRequested ? ApplicationStatus.TimedOut(Timeout) : ApplicationStatus.FromException(error)).Message;
    }

    // A pod cannot fill a volume that it only reads, and such volumes are often full by design.
    private bool IsMonitored(VolumeClaim claim) =>
        !claim.IsReadOnly && !ignoredClaims.Any(pattern => NamePattern.Matches(pattern, claim.Name));

    private async Task<List<PodClaims>> ListPodsAsync(CancellationToken cancellationToken)
    {
        var mountInfo = await File.ReadAllLinesAsync($"{context.Root}/proc/self/mountinfo", cancellationToken).ConfigureAwait(false);
        var mounts = VolumeMounts.Parse(mountInfo);
        if (mounts.Count == 0)
        {
            return [];
        }

        return await NodePods.ListAsync(nodeName, context, pod => PodClaims.Parse(pod, mounts), cancellationToken).ConfigureAwait(false);
    }

    private SortedDictionary<string, VolumeUsage?> Match(List<PodClaims> pods, Dictionary<string, VolumeUsage> usageByClaim)
    {
        var volumes = new SortedDictionary<string, VolumeUsage?>(StringComparer.Ordinal);
        foreach (var pod in pods)
        {
            // If every mount is measured, the other claims are hostPath or raw block volumes.
            var hasUnmeasuredMount = pod.Claims.Count(claim => usageByClaim.ContainsKey(claim.Name)) < pod.MountCount;
            foreach (var claim in pod.Claims.Where(IsMonitored))
            {
                if (usageByClaim.TryGetValue(claim.Name, out var usage) || hasUnmeasuredMount)
                {
                    volumes[claim.Name] = usage;
                }
            }
        }

        return volumes;
    }
}
