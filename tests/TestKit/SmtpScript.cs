using System.Text;

namespace ClusterMonitor.TestKit;

/// <summary>A <see cref="ScriptedServer"/> script for a mail relay that accepts every message.</summary>
public static class SmtpScript
{
    /// <param name="onMessage">Invoked with the headers and body of each message before it is acknowledged.</param>
    public static async Task AcceptMailAsync(ScriptedServer.ScriptedConnection connection, Action<string>? onMessage = null)
    {
        await connection.SendAsync("220 ready\r\n");
        while (await connection.ReceiveAsync() is var command and not "QUIT")
        {
            if (command == "DATA")
            {
                await connection.SendAsync("354 continue\r\n");
                var message = new StringBuilder();
                while (await connection.ReceiveAsync() is var line and not ".")
                {
                    message.AppendLine(line);
                }

                onMessage?.Invoke(message.ToString());
            }

            await connection.SendAsync("250 ok\r\n");
        }

        await connection.SendAsync("221 bye\r\n");
    }
}
