namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Checks that a mail server accepts a session (RFC 5321), optionally with STARTTLS (RFC 3207). No mail is sent.</summary>
internal sealed class SmtpProber(ProbeDialer dialer) : IProber
{
    public async Task ProbeAsync(ProbeContext context)
    {
        await using var connection = await MailConnection.OpenAsync(dialer, context).ConfigureAwait(false);
        context.BeginStep("SMTP greeting");
        await ReadReplyAsync(connection, "220").ConfigureAwait(false);
        var extensions = await SendHelloAsync(connection, context).ConfigureAwait(false);
        if (context.Task.TlsMode == TlsMode.StartTls)
        {
            if (!extensions.Contains("STARTTLS", StringComparer.OrdinalIgnoreCase))
            {
                await connection.QuitAsync("QUIT").ConfigureAwait(false);
                throw CheckException.Failed("server does not offer STARTTLS; to accept this, set tls = none");
            }

            context.BeginStep("STARTTLS");
            await connection.WriteLineAsync("STARTTLS").ConfigureAwait(false);
            await ReadReplyAsync(connection, "220").ConfigureAwait(false);
            await connection.StartTlsAsync().ConfigureAwait(false);
            await SendHelloAsync(connection, context).ConfigureAwait(false);
        }

        await connection.QuitAsync("QUIT").ConfigureAwait(false);
    }

    /// <summary>Uses an address literal (RFC 5321, section 4.1.3), because the agent's host may have no fully qualified name.</summary>
    private static async Task<List<string>> SendHelloAsync(MailConnection connection, ProbeContext context)
    {
        context.BeginStep("EHLO");
        var prefix = connection.LocalAddress.AddressFamily == AddressFamily.InterNetworkV6 ? "IPv6:" : "";
        await connection.WriteLineAsync($"EHLO [{prefix}{connection.LocalAddress}]").ConfigureAwait(false);
        return await ReadReplyAsync(connection, "250").ConfigureAwait(false);
    }

    /// <summary>Returns the text of each line. A hyphen after the code marks a continued reply (RFC 5321, section 4.2.1).</summary>
    private static async Task<List<string>> ReadReplyAsync(MailConnection connection, string expectedCode)
    {
        var lines = new List<string>();
        string line;
        do
        {
            line = await connection.ReadLineAsync().ConfigureAwait(false);
            lines.Add(line.StartsWith(expectedCode, StringComparison.Ordinal) && line is { Length: 3 } or [_, _, _, ' ' or '-', ..]
                ? line[Math.Min(4, line.Length)..].Trim()
                : throw connection.CreateError(line));
        }
        while (line is [_, _, _, '-', ..]);

        return lines;
    }
}
