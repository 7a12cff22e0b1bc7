namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Renders a one-line status summary for embedding in an iframe. The page reloads every minute.</summary>
internal static class EmbeddedStatusRenderer
{
    /// <param name="theme">
    /// <c>light</c> or <c>dark</c> to match the embedding site, or an empty string to use the system preference.
    /// </param>
    public static byte[] Render(StatusPageSnapshot state, string theme)
    {
        var (worstState, title) = state.GetHeadline();
        return Encoding.UTF8.GetBytes($"""
            <!doctype html>
            <html lang="en" class="{theme}">
            <head>
              <meta charset="utf-8">
              <meta name="viewport" content="width=device-width, initial-scale=1">
              <meta http-equiv="refresh" content="60">
              <title>{StatusPageRenderer.Encode(title)} - {StatusPageRenderer.Encode(state.Settings.Title)}</title>
              <link rel="stylesheet" href="{state.Settings.RootUrl}look.css">
            </head>
            <body class="embedded">
              <a href="{state.Settings.PageUrl}" target="_blank" rel="noopener">{StatusPageRenderer.RenderIcon(worstState)}{state.GetHeadline(StatusPageRenderer.RenderName).Text}</a>
            </body>
            </html>

            """);
    }
}
