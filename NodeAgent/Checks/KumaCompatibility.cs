namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Applies the limits of the HTTP client of Uptime Kuma 2.5.3: axios 0.32 and follow-redirects 1.16 on Node.js 22.</summary>
internal static class KumaCompatibility
{
    /// <summary>The default of --max-http-header-size in Node.js.</summary>
    private const int MaxHeadersKilobytes = 16;

    /// <summary>The abort signal in server/model/monitor.js fires this long after the timeout.</summary>
    private const int MaxTimeoutExtensionMs = 10_000;

    /// <summary>Node.js counts the reason phrase and the header names and values, but no delimiters.</summary>
    public static void ValidateHeaderSize(HttpResponseMessage response)
    {
        var size = response.ReasonPhrase?.Length ?? 0;
        foreach (var (name, values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
        {
            size += values.Sum(value => name.Length + value.Length);
        }

        if (size >= MaxHeadersKilobytes * 1024)
        {
            response.Dispose();
            throw CheckException.Failed($"response headers exceed {MaxHeadersKilobytes} KiB; to accept them, set kuma-compatible = off");
        }
    }

    /// <summary>Returns a stream that restarts the timeout of the probe with each read.</summary>
    public static Stream WithIdleTimeout(Stream stream, ProbeContext context) => new IdleTimeoutStream(stream, context);

    private sealed class IdleTimeoutStream(Stream inner, ProbeContext context) : ReadFilterStream(inner)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            context.RestartTimeout(MaxTimeoutExtensionMs);
            return Inner.ReadAsync(buffer, cancellationToken);
        }
    }
}
