namespace ClusterMonitor.Client.Connection;

/// <summary>Requests all pages of a check list and merges them into one frame.</summary>
internal static class CheckListReader
{
    public static Task<ChecksFrame> GetChecksAsync(this SeedLink link, string check = "") =>
        ReadAsync(new ChecksPull { Check = check }, pull => link.AskAsync<ChecksFrame>(pull));

    /// <returns>The merged frame, or the first response that is not a <see cref="ChecksFrame"/>.</returns>
    public static async Task<TResponse> ReadAsync<TResponse>(ChecksPull request, Func<ChecksPull, Task<TResponse>> ask)
    {
        var first = await ask(request).ConfigureAwait(false);
        while (first is ChecksFrame { Next.Length: > 0 } merged)
        {
            var response = await ask(new ChecksPull { After = merged.Next }).ConfigureAwait(false);
            if (response is not ChecksFrame page)
            {
                return response;
            }

            merged.Checks.Add(page.Checks);
            merged.Problem = page.Problem;
            merged.Next = page.Next;
        }

        return first;
    }
}
