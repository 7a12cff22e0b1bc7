using System.Text.Json;
using ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;
using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Discovery;

/// <summary>Selects the ports to scrape on an annotated pod.</summary>
internal static class PodPortSelector
{
    private const string Annotation = "prometheus.io/port";

    /// <summary>Prevents one pod from exhausting <see cref="PodDiscovery.MaxTargets"/>.</summary>
    private const int MaxPorts = 10;

    /// <summary>Returns the usable ports, and an error if the selection is incomplete.</summary>
    /// <param name="defaultPort">The port of a pod that declares none.</param>
    public static (List<int> Ports, string? Error) Select(JsonElement pod, int defaultPort)
    {
        var declared = GetDeclaredPorts(pod.Get("spec"));
        var annotation = pod.Get("metadata").Get("annotations").GetText(Annotation);
        var entries = annotation.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var ports = new HashSet<int>();
        if (entries.Length == 0)
        {
            ports.UnionWith(declared.Where(group => group.Key.EndsWith("metrics", StringComparison.Ordinal)).SelectMany(group => group));
        }

        string? error = null;
        foreach (var entry in entries)
        {
            if (EndpointLocator.ParsePort(entry) is int port and > 0)
            {
                ports.Add(port);
            }
            else if (declared.Contains(entry))
            {
                ports.UnionWith(declared[entry]);
            }
            else
            {
                error ??= $"\"{NameSanitizer.Sanitize(entry)}\" in the {Annotation} annotation is not a TCP port number or name";
            }
        }

        if (ports.Count > MaxPorts)
        {
            error = $"only {MaxPorts} of {ports.Count} ports are scraped; select fewer with the {Annotation} annotation";
        }

        if (ports.Count > 0 || entries.Length > 1)
        {
            return ([.. ports.Order().Take(MaxPorts)], error);
        }

        // As in Prometheus, a missing or non-numeric annotation falls back to the declared port.
        ports.UnionWith(declared.SelectMany(group => group));
        if (entries is [var invalid] && (ports.Count != 1 || invalid.All(char.IsAsciiDigit)))
        {
            return ([], error);
        }

        if (ports.Count > 1)
        {
            return ([], $"the pod declares multiple ports; list those to scrape in the {Annotation} annotation");
        }

        return ([ports.SingleOrDefault(defaultPort)], null);
    }

    /// <summary>Returns the TCP ports by name. Several containers can use the same name.</summary>
    private static ILookup<string, int> GetDeclaredPorts(JsonElement spec)
    {
        var sidecars = spec.GetItems("initContainers").Where(container => container.GetText("restartPolicy") == "Always");
        return spec.GetItems("containers").Concat(sidecars)
            .SelectMany(container => container.GetItems("ports"))
            .Where(port => port.GetText("protocol") == "TCP")
            .ToLookup(port => port.GetText("name"), port => port.Get("containerPort").GetInt32());
    }
}
