/** The proxies for which a configuration can be made. */
import { caddyConfig } from './caddy.ts'
import { haproxyConfig } from './haproxy.ts'
import { nginxConfig } from './nginx.ts'
import type { Place, Routes } from './parts.ts'
import { traefikConfig } from './traefik.ts'

export const configs = {
  haproxy: haproxyConfig,
  caddy: caddyConfig,
  nginx: nginxConfig,
  traefik: traefikConfig,
} satisfies { readonly [proxy: string]: (routes: Routes, place: Place) => string }

export type ProxyName = keyof typeof configs
