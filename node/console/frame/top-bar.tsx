/** The line above each page: where one is, the search, and the way to a new job. */

import { address, linkTo } from '../data/address.ts'
import { may } from '../data/caller.ts'
import { Find } from './find.tsx'
import { placeOf } from './places.ts'

export function TopBar() {
  const { page, id } = address.value
  const parts = id === '' ? [] : id.split('/')
  const title = placeOf(page)?.word ?? page
  return (
    <div class="bar">
      <div class="crumbs">
        {page === '' ? <b>Overview</b> : <a href={linkTo('')}>Overview</a>}
        {page !== '' && (
          <>
            <i>/</i>
            {id === '' ? <b>{title}</b> : <a href={linkTo(page)}>{title}</a>}
          </>
        )}
        {parts.map((part, i) => (
          <span key={part} class="crumb">
            <i>/</i> {i === parts.length - 1 ? <b>{part}</b> : <span>{part}</span>}
          </span>
        ))}
      </div>
      <Find />
      {page !== 'submit' && may('submit') && (
        <a class="btn submit" href={linkTo('submit')}>
          Submit a job
        </a>
      )}
    </div>
  )
}
