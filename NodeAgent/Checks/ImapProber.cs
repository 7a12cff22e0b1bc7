namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Checks that an IMAP server accepts a session (RFC 9051), optionally with STARTTLS. The probe does not log in.</summary>
internal sealed class ImapProber(ProbeDialer dialer) : IProber
{
    public async Task ProbeAsync(ProbeContext context)
    {
        await using var connection = await MailConnection.OpenAsync(dialer, context).ConfigureAwait(false);
        context.BeginStep("IMAP greeting");
        var greeting = await connection.ReadLineAsync().ConfigureAwait(false);
        if (!StartsWith(greeting, "* OK") && !StartsWith(greeting, "* PREAUTH"))
        {
            throw connection.CreateError(greeting);
        }

        if (context.Task.TlsMode == TlsMode.StartTls)
        {
            await RunCommandAsync(connection, "a1", "STARTTLS", context).ConfigureAwait(false);
            await connection.StartTlsAsync().ConfigureAwait(false);
        }

        await RunCommandAsync(connection, "a2", "CAPABILITY", context).ConfigureAwait(false);
        await connection.QuitAsync("a3 LOGOUT").ConfigureAwait(false);
    }

    private static async Task RunCommandAsync(MailConnection connection, string tag, string command, ProbeContext context)
    {
        context.BeginStep(command);
        await connection.WriteLineAsync($"{tag} {command}").ConfigureAwait(false);
        string line;
        do
        {
            line = await connection.ReadLineAsync().ConfigureAwait(false);
        }
        while (StartsWith(line, "* ") && !StartsWith(line, "* BYE"));

        if (!StartsWith(line, $"{tag} OK"))
        {
            throw connection.CreateError(line);
        }
    }

    private static bool StartsWith(string line, string prefix) => line.StartsWith(prefix, StringComparison.OrdinalIgnoreCase);
}
