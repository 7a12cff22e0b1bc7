using System.Text.Json;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Notify.Channels;

namespace ClusterMonitor.Seed.Setup;

/// <summary>A chat in which somebody wrote to the bot.</summary>
internal sealed record TelegramChat(string Id, string Name)
{
    /// <summary>Telegram answers at once when there is something, else after this many seconds.</summary>
    private const int Wait = 50;

    /// <summary>Waits until somebody writes to the bot (core.telegram.org/bots/api#getupdates); empty: nobody did.</summary>
    /// <param name="bot">The URL below which the bot's methods are.</param>
    /// <param name="prompt">Asks the user to write. Messages from before that are ignored: anybody may have sent them.</param>
    /// <exception cref="UserError">Telegram refuses the token, or can't be reached.</exception>
    public static async Task<IReadOnlyList<TelegramChat>> FindAsync(
        Uri bot, SecretRedactor vault, Func<string, string?> environment, Func<Task> prompt)
    {
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, Proxy = new WebProxies(environment) };
        using var client = new HttpClient(handler);

        // An offset of -1 returns only the newest queued update.
        var queued = await GetUpdatesAsync("offset=-1").ConfigureAwait(false);
        var next = queued is [.., var newest] ? newest.GetProperty("update_id").GetInt64() + 1 : 0;
        await prompt().ConfigureAwait(false);
        return ChatsIn(await GetUpdatesAsync($"offset={next}&timeout={Wait}").ConfigureAwait(false));

        async Task<JsonElement[]> GetUpdatesAsync(string query)
        {
            try
            {
                using var response = await client.GetAsync(new Uri(bot, $"getUpdates?{query}")).ConfigureAwait(false);
                var body = await response.Content.ReadAsStringAsync().ConfigureAwait(false);
                return response.IsSuccessStatusCode
                    ? [.. JsonElement.Parse(body).GetProperty("result").EnumerateArray()]
                    : throw new UserError(
                        vault.Scrub($"Telegram answered {(int)response.StatusCode}: {HttpService.Find(body, "description")}"));
            }
            catch (Exception e) when (e is HttpRequestException or JsonException or TaskCanceledException)
            {
                throw new UserError(vault.Scrub($"{bot.Host} can't be asked for chats: {e.Message}"));
            }
        }
    }

    /// <summary>An update holds the chat in a field named after its kind: a message, a post in a channel, the bot's membership.</summary>
    private static IReadOnlyList<TelegramChat> ChatsIn(JsonElement[] updates) =>
    [
        .. updates
            .SelectMany(update => update.EnumerateObject())
            .Where(field => field.Value.ValueKind == JsonValueKind.Object && field.Value.TryGetProperty("chat", out _))
            .Select(field => field.Value.GetProperty("chat"))
            .Select(chat => new TelegramChat(chat.GetProperty("id").ToString(), NameOf(chat)))
            .Distinct(),
    ];

    private static string NameOf(JsonElement chat) =>
        chat.TryGetProperty("title", out var title) || chat.TryGetProperty("first_name", out title) ? title.ToString() : "";
}
